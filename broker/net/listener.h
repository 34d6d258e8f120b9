// Listener: accepts TCP connections on one address and runs a Connection over each.
//
// One loop; Asio stays in listener.cc. Invariants:
// 1. Above `connections_max`, or `connections_per_host_max` from one address, a new connection is
//    closed at once and counted; those that have logged in are not touched. So it is above what the
//    process's descriptors leave for clients: files and other brokers keep theirs.
// 2. A connection on which nothing moved for `idle_max` is closed, unless it is paused.
// 3. When there is no descriptor all the same, accepting pauses for 100 ms and goes on by itself.
// 4. After Stop() the sink is not called any more. Network loops close their sockets soon after.
// 5. With TLS, the sink hears of a connection only after its handshake. Until handshake and login
//    are over, the bounds of newcomers.h hold.
// 6. At most `accept_rate_max` connections are accepted a second; the others wait in the kernel.
// 7. A connection that the sink throttles is closed after a delay, which slows its client down.
//    With 64 of them waiting, or no descriptor to spare, it is closed at once.
// 8. A connection that has moved to a network loop (moved_connections.h) still counts here.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "base/crypto/principal_rules.h"
#include "base/log.h"
#include "base/loop.h"
#include "base/mailbox.h"
#include "base/result.h"
#include "broker/net/connection.h"
#include "broker/net/newcomers.h"
#include "broker/net/request_sink.h"

namespace boost::asio {
class io_context;
}
namespace kronika {
class CryptoPool;
class TlsReloader;
class Workers;
}  // namespace kronika

namespace kronika::broker::net {

class MovedConnections;

struct ListenerOptions {
  std::string name = "PLAINTEXT";
  std::string host = "0.0.0.0";
  std::uint16_t port = 9092;  // 0 = the system chooses
  ConnectionLimits limits = {};
  std::size_t connections_max = 20'000;           // max.connections
  std::size_t connections_per_host_max = 20'000;  // max.connections.per.ip
  Duration idle_max = std::chrono::minutes(10);   // connections.max.idle.ms
  std::size_t accept_rate_max = SIZE_MAX;         // max.connection.creation.rate
  SecurityProtocol protocol = SecurityProtocol::kPlaintext;
  ClientAuth client_auth = ClientAuth::kNone;
  PrincipalRules principal_rules = {};
};

// Since the listener was opened.
struct ListenerStats {
  std::uint64_t accepted = 0;
  std::uint64_t refused = 0;       // above a cap
  std::uint64_t closed_by_us = 0;  // malformed, unsupported or idle
  std::uint64_t bytes_in = 0;
  std::uint64_t bytes_out = 0;
  std::uint64_t handshakes = 0;
  std::uint64_t handshakes_failed = 0;
  std::size_t open = 0;
};

// How many connections the process has descriptors for, over all listeners.
struct ClientDescriptors {
  std::size_t connections_max = SIZE_MAX;
  std::size_t open = 0;
  std::uint64_t last_connection_id = 0;  // the sink tells all listeners' connections apart by it
};

// What a listener runs on; all of it outlives the listener. `io` is the loop's own.
struct ListenerPlace {
  boost::asio::io_context* io = nullptr;
  Loop* loop = nullptr;
  Workers* workers = nullptr;  // none: the loop reads and writes everything
  Log* log = nullptr;
  std::shared_ptr<RequestMemory> memory;  // of all listeners
  std::shared_ptr<ClientDescriptors> descriptors = std::make_shared<ClientDescriptors>();
  RequestTimes* times = nullptr;       // of all listeners; none: nothing is measured
  FairScheduler* scheduler = nullptr;  // of all listeners; none: principals are not told apart
  Newcomers* newcomers = nullptr;      // of all listeners; needed with TLS or SASL
  CryptoPool* crypto = nullptr;        // needed with TLS
  const TlsReloader* tls = nullptr;    // needed with TLS
  // A handshake failed on a listener that asks for certificates, or the rules named nobody.
  std::function<void(const Peer& peer, const std::string& why)> login_failed = {};
  // Complete before Serve(). None, or an empty list: all connections stay on this loop.
  const std::vector<Remote<MovedConnections>>* network_loops = nullptr;
};

class Listener {
 public:
  // Takes the port; who connects before Serve() is refused. kInvalidArgument: the host does not
  // resolve; kBusy: the port is in use; kIo.
  static Result<std::unique_ptr<Listener>> Open(ListenerPlace place, ListenerOptions options);
  virtual ~Listener() = default;

  // Listens; accepting starts when the loop runs. `sink` outlives the listener. It may be called
  // again after Stop() or Suspend(). kBusy, kIo.
  virtual Status Serve(RequestSink& sink) = 0;

  // Closes the port and every connection.
  virtual void Stop() = 0;
  // Refuses new connections, but keeps the port. The others get no more responses, and are closed
  // half a second later.
  virtual void Suspend() = 0;
  virtual bool serving() const = 0;
  virtual std::uint16_t port() const = 0;
  virtual ListenerStats stats() const = 0;
};

}  // namespace kronika::broker::net
