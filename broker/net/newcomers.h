// Newcomers: the connections of all listeners that have not finished TLS handshake and login.
// Anybody can open them, so they have bounds of their own.
//
// One loop; no sockets. Invariants:
// 1. A newcomer is closed after `time_max`, however many bytes it sends.
// 2. One address has at most `per_host_max` newcomers, and begins `rate_per_host_max` a second.
// 3. Where room is short, the address with most newcomers loses its oldest to an address with
//    fewer. A connection that has logged in is never closed for another.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>

#include "base/loop.h"
#include "broker/net/request_sink.h"

namespace kronika::broker::net {

struct NewcomerLimits {
  Duration time_max = std::chrono::seconds(30);  // login_timeout_seconds
  std::size_t per_host_max = 1'000;              // logins_per_address
  std::size_t rate_per_host_max = 1'000;         // login_rate_per_address
  std::size_t total_max = 10'000;
};

struct NewcomerStats {
  std::size_t open = 0;
  std::uint64_t timed_out = 0;
  std::uint64_t displaced = 0;  // by invariant 3
};

class Newcomers {
 public:
  // Closes the connection, which calls Remove().
  using Close = std::function<void(const std::string& why)>;

  // `loop` outlives this object, and this object its newcomers.
  Newcomers(Loop* loop, NewcomerLimits limits) : loop_(loop), limits_(limits) {}

  // Why one more from `host` is refused; empty: it is not. May close another address's newcomer.
  std::string Admit(const std::string& host);
  void Add(const Peer& peer, Close close);
  // It has logged in or ended. Does nothing for a connection that is no newcomer.
  void Remove(const Peer& peer);
  // Invariant 3; whether one was closed. With a `listener`, only if the oldest is of that one.
  bool MakeRoom(const std::string& host, std::string_view listener = {});

  const NewcomerStats& stats() const { return stats_; }

 private:
  struct Newcomer {
    std::string listener;
    Close close;
    TimerId timer;
  };
  using OfHost = std::map<std::uint64_t, Newcomer>;  // by the connection's id: the oldest first
  using Rank = std::pair<std::ptrdiff_t, std::uint64_t>;

  static Rank RankOf(const OfHost& own) { return {-std::ssize(own), own.begin()->first}; }
  std::size_t CountOf(const std::string& host) const;

  Loop* const loop_;
  const NewcomerLimits limits_;
  std::map<std::string, OfHost> by_host_;  // none is empty
  std::map<Rank, const OfHost*> ranking_;  // the next to lose one first
  Instant second_ends_;
  std::map<std::string, std::size_t> begun_this_second_;
  NewcomerStats stats_;
};

}  // namespace kronika::broker::net
