// Server: the Kafka side of one broker: dispatcher, listeners and admin port, and the sockets of
// the network loops.
//
// On the main loop. Invariants:
// 1. The admin port is open before the listeners, so that a start-up can be watched.
// 2. Nothing here waits for the cluster: an open listener answers with what this broker knows,
//    even while it reaches no other broker.
// 3. After Stop() no handler is called any more.
#pragma once

#include <memory>
#include <vector>

#include "base/result.h"
#include "base/runtime/asio_loop.h"
#include "broker/admin/http.h"
#include "broker/kafka/dispatcher.h"
#include "broker/kafka/request/services.h"
#include "broker/model/metrics.h"
#include "broker/net/listener.h"

namespace kronika::broker {

class KeySource;
struct KerberosAcceptor;
class Logins;
class NetworkLoops;
class NetworkPorts;

struct ServerOptions {
  std::vector<net::ListenerOptions> listeners;
  net::RequestMemoryOptions memory;        // of all listeners
  Duration produce_delay_max{};            // see net/fair_scheduler.h
  std::size_t connections_max = SIZE_MAX;  // of all listeners: what descriptors are left for
  admin::HttpServerOptions admin;
  net::NewcomerLimits newcomers = {};
  std::vector<std::string> sasl_mechanisms = {};
  bool plain_without_tls = false;
  std::vector<std::string> super_users = {};
};

class Server {
 public:
  // All of it outlives the server.
  struct Place {
    AsioLoop* loop = nullptr;
    Workers* workers = nullptr;  // none: the loop reads and writes everything
    Log* log = nullptr;
    admin::Handler answer_admin = {};
    admin::HandshakeFailed admin_handshake_failed = {};
    CryptoPool* crypto = nullptr;      // needed with TLS or login
    const TlsReloader* tls = nullptr;  // of listeners and admin port; none: neither has TLS
    KeySource* oauth_keys = nullptr;
    KerberosAcceptor* kerberos = nullptr;
    std::function<AsioLoop&(std::size_t position)> network_loop = {};
  };

  // Opens the admin port and takes the listeners' ports. kAlreadyExists: a port is in use;
  // kInvalidArgument; kIo.
  static Result<std::unique_ptr<Server>> Open(Place place, ServerOptions options);
  ~Server();
  Server(const Server&) = delete;
  Server& operator=(const Server&) = delete;

  // From here on clients are answered; before, their connections are refused. After
  // StopServing() it goes on with the first call's services. The network loops stop before this
  // object is destroyed.
  Status Serve(const Services& services, NetworkLoops& network);
  void Stop();
  // The admin port stays open.
  void StopServing();
  // Closes the listeners that a planned switch names, and opens the others, while it serves.
  Status FollowSwitch(const metadata::SiteSwitch& state);

  bool serving() const { return serving_; }
  // By position in ServerOptions.
  std::uint16_t port(std::size_t listener) const { return listeners_.at(listener)->port(); }
  const net::RequestTimes& request_times() const { return times_; }
  // None before Serve().
  Dispatcher* dispatcher() { return dispatcher_.get(); }
  const Dispatcher* dispatcher() const { return dispatcher_.get(); }

  // Brings the network loops' counts up to date, which are otherwise a second old. `done` may run
  // inside the call.
  void GatherCounts(Thunk done);
  void Collect(admin::MetricsText& out) const;
  // Adds to what Collect() says. Both arguments stay usable as long as the server lives.
  void ReportOn(const TlsReloader& certificates) { certificates_.push_back(&certificates); }
  void AlsoCollect(std::function<void(admin::MetricsText&)> collect) {
    collectors_.push_back(std::move(collect));
  }

 private:
  Server(Place place, ServerOptions options);
  void CollectConnections(admin::MetricsText& out) const;
  void CollectSecurity(admin::MetricsText& out) const;

  const Place place_;
  const ServerOptions options_;
  const std::int64_t started_ms_;  // since 1970
  net::RequestTimes times_;
  net::FairScheduler scheduler_;
  net::Newcomers newcomers_;
  std::vector<const TlsReloader*> certificates_;
  std::vector<std::function<void(admin::MetricsText&)>> collectors_;
  std::unique_ptr<admin::HttpServer> http_;
  std::unique_ptr<Dispatcher> dispatcher_;
  std::unique_ptr<Logins> logins_;
  std::shared_ptr<net::RequestMemory> memory_;
  std::unique_ptr<NetworkPorts> network_ports_;  // null without network loops
  std::vector<Remote<net::MovedConnections>> moved_connections_;
  std::vector<std::unique_ptr<net::Listener>> listeners_;
  bool serving_ = false;
};

}  // namespace kronika::broker
