// PeerHello: what a broker says of itself when a stream opens, and its bytes: the first message
// each way.
//
// Pure; any thread. Source: safety rule D-8. A new field gets a number above all others: the
// checksum is over the message as an older broker serializes it, with what it does not know last.
#pragma once

#include <cstdint>
#include <functional>
#include <string>

#include "base/buffer.h"
#include "base/ids.h"
#include "base/result.h"
#include "raft/life.h"
#include "raft/transport.h"

namespace kronika::raft {

struct PeerHello {
  std::string cluster_id;
  BrokerId broker = kNoBroker;
  Uuid uuid;
  std::uint64_t format_nonce = 0;
  std::uint64_t boot_epoch = 0;
  std::uint64_t process_nonce = 0;
  Lives lives{};  // of its directory; empty: an older program, which keeps none
  // The last index of its metadata log; 0: it was not let in yet, or an older program says nothing.
  std::uint64_t metadata_end = 0;
  Generation generation{1};  // of that log (safety rule B14)
  bool registered = false;   // that log names this life
};

// What a transport asks of its broker whenever a stream opens, on the loop: what this life says of
// itself, and whether a peer is who it claims to be. kUnavailable: not known yet, the peer asks
// again.
struct Greeting {
  std::function<PeerHello()> hello;
  std::function<Status(const PeerHello& peer)> check;
  // A broker of the same cluster did not take this one's hello; at every attempt. May be null.
  std::function<void(BrokerId by, const std::string& why)> refused = nullptr;
};

struct DecodedHello {
  PeerHello peer;
  Lane lane = Lane::kLiveness;
  std::string refusal;
};

// `refusal`: why the stream is being closed; empty in a greeting.
std::string EncodeHello(const PeerHello& self, Lane lane, const std::string& refusal);
// kCorruption; kUnsupported: another version of the protocol.
Result<DecodedHello> DecodeHello(const Slice& bytes);

}  // namespace kronika::raft
