// MovedConnections: the sockets of one network loop. A listener on the main loop accepts each
// connection and owns it. Its *stream*, the socket and the bytes that were read ahead, moves here
// for Produce and Fetch, and returns for any other request (docs/decisions/0089).
//
//   main loop: Connection ── stream, before a Produce or Fetch ──▶ Connection: network loop
//                         ◀── stream, before another request ─────
//
// On the network loop. Invariants:
// 1. Both Connections last until the owner closes them, but at most one has the stream.
// 2. A connection that ends here is reported to its owner, which then calls Close().
// 3. The loop that has the stream closes it when it is idle for too long, unless it is paused.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <unordered_map>

#include "base/mailbox.h"
#include "base/net/frame_reader.h"
#include "base/net/socket_stream.h"
#include "broker/net/connection.h"

namespace kronika::broker::net {

struct MovingStream {
  SocketStream::Released socket;
  FrameReader reader;
};

struct ConnectionEnd {
  std::string reason = {};  // empty: the client is gone
  bool is_malformed = false;
};

// On the main loop.
class ConnectionOwner {
 public:
  virtual void OnReturned(MovingStream stream) = 0;
  virtual void OnEnded(const ConnectionEnd& end) = 0;

 protected:
  ~ConnectionOwner() = default;
};

class MovedConnections {
 public:
  // All of it belongs to the network loop, and outlives this object.
  struct Place {
    SocketPlace sockets;
    Mailbox& main;
    RequestSink& sink;
    std::shared_ptr<RequestMemory> memory;
    RequestTimes& times;
    FairScheduler& scheduler;
  };
  struct Origin {
    Peer peer;
    ConnectionLimits limits;
    Duration idle_max;
    std::weak_ptr<ConnectionOwner> owner;
  };
  struct Stats {
    std::size_t streams = 0;  // that are here now
    std::uint64_t moves = 0;  // to this loop; like the rest, since the start
    std::uint64_t bytes_in = 0;
    std::uint64_t bytes_out = 0;
  };

  explicit MovedConnections(Place place) : place_(std::move(place)) {}
  ~MovedConnections();
  MovedConnections(const MovedConnections&) = delete;
  MovedConnections& operator=(const MovedConnections&) = delete;

  void Take(Origin origin, MovingStream stream);
  // Drops the connection's requests. Its socket stays open and silent until Close().
  void Detach(std::uint64_t id);
  void Close(std::uint64_t id);

  const Stats& stats() const { return stats_; }

 private:
  class Guest;

  const Place place_;
  Stats stats_;
  std::unordered_map<std::uint64_t, std::shared_ptr<Guest>> guests_;  // by connection id
};

}  // namespace kronika::broker::net
