// What a broker is told of TLS with its peers, and what it tells of it. Plain values.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>

#include "base/crypto/tls_context.h"
#include "base/ids.h"

namespace kronika::raft {

// Brokers whose steps are neighbours reach each other in both directions. The numbers are those of
// the metric.
enum class PeerTlsStep : std::uint8_t {
  kOff,      // dials plain, accepts plain
  kAccept,   // dials plain, accepts both
  kDial,     // dials TLS, accepts both
  kRequire,  // dials TLS, accepts TLS
};

struct PeerTlsOptions {
  PeerTlsStep step = PeerTlsStep::kOff;
  TlsFiles files = {};
  std::string cluster = {};  // its id
};

struct PeerTlsState {
  PeerTlsStep step = PeerTlsStep::kOff;
  bool next_step_safe = true;
  std::size_t plain_connections = 0;  // that carry a lane
  std::uint64_t callers_refused = 0;
};

}  // namespace kronika::raft
