// ConsoleRelay carries the Kafka requests of the console and the other services (services/host)
// to a broker's dispatcher, on behalf of a caller. It needs no listener and no password
// (decision 0028).
//
//   service ──▶ Ask ──▶ this broker's dispatcher
//                   └─▶ peer port ──▶ another broker's relay ──▶ its dispatcher
//
// Called on the broker's loop. Invariants:
// 1. Only the requests and queries (console_query.h) that the filter allows are accepted.
//    The broker that responds checks the caller's ACLs.
// 2. Under enforced rights, a broker whose metadata is not fresh answers only super users.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>

#include "base/buffer.h"
#include "base/loop.h"
#include "base/net/host_port.h"
#include "broker/rpc/payload_fields.h"
#include "metadata/acl/caller.h"

namespace kronika::broker {

class Broker;
class ConsoleAnswers;
class Dispatcher;
class Server;

struct RelayedRequest {
  metadata::Caller caller;
  std::string listener;  // whose addresses the answer names
  Slice frame;           // without the size field

  static void Fields(PayloadWriter& out, const RelayedRequest& self);
  static void Fields(PayloadReader& in, RelayedRequest& self);
};

class ConsoleRelay {
 public:
  using Filter = std::function<bool(const Slice& frame)>;

  // It lives as long as the loop turns.
  ConsoleRelay(Broker& broker, Server& server, Filter allows);
  ~ConsoleRelay();

  // After the broker's start.
  void ListenToPeers();
  // Null: this broker serves no clients, and refuses the console, too.
  void ServeWith(Dispatcher* dispatcher) { dispatcher_ = dispatcher; }
  // Asks the broker that advertises `address`. `done` gets the answer's frame, also from inside
  // the call; the caller keeps its own deadline. kUnavailable, kTimedOut.
  void Ask(const HostPort& address, RelayedRequest request, Duration timeout, Callback<Slice> done);

 private:
  void AnswerHere(RelayedRequest request, Callback<Slice> done);
  void AnswerQuery(const RelayedRequest& request, Callback<Slice> done);

  Broker& broker_;
  const Filter allows_;
  const std::unique_ptr<ConsoleAnswers> answers_;
  Dispatcher* dispatcher_ = nullptr;
  std::uint64_t last_connection_ = std::uint64_t{1} << 63;  // far from the ids of real ones
};

}  // namespace kronika::broker
