// ListenerReports: counts what becomes of a listener's connections, and logs why some were refused
// or closed.
//
// On the main loop. Each kind of line has its own rate limit, so that one cannot hide another.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>

#include "base/rarely.h"
#include "broker/net/listener.h"

namespace kronika::broker::net {

class ListenerReports {
 public:
  // Why a client did not get in.
  enum class Trouble : std::uint8_t {
    kWrongProtocol,
    kHandshake,
    kNoPrincipal,
    kLimit,
    kBeforeLogin
  };

  // Both outlive it.
  ListenerReports(const ListenerPlace& place, const ListenerOptions& options)
      : place_(place), options_(options) {}

  void NoteAcceptFailed(std::string_view why);
  void NoteRefused(std::string_view host, std::string_view why);
  void NoteClosed(const Peer& peer, const std::string& reason);
  void NoteTrouble(const Peer& peer, Trouble trouble, std::string_view why);
  void NoteMalformed(const Peer& peer, std::string_view why);
  void NoteHandshake(const Peer& peer, const Status& outcome);

  ListenerStats& stats() { return stats_; }
  const ListenerStats& stats() const { return stats_; }

 private:
  const ListenerPlace& place_;
  const ListenerOptions& options_;
  ListenerStats stats_;
  Rarely refusals_logged_;
  Rarely failures_logged_;
  Rarely malformed_logged_;
  std::map<Trouble, Rarely> troubles_logged_;
};

}  // namespace kronika::broker::net
