// ConsoleRelay: carries the console's Kafka requests to a broker's dispatcher, in the name of the
// console's visitor. It needs no listener and no password (decision 0028).
//
//   console ──▶ Ask ──▶ this broker's dispatcher
//                   └─▶ peer port ──▶ another broker's relay ──▶ its dispatcher
//
// Called on the broker's loop. Invariants:
// 1. Only the requests that the console needs are taken, and its queries (console_query.h).
//    The broker that answers checks the visitor's rights.
// 2. Under enforced rights, a broker whose metadata is not fresh answers only super users.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>

#include "base/buffer.h"
#include "base/loop.h"
#include "base/net/host_port.h"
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
};

class ConsoleRelay {
 public:
  // It lives as long as the loop turns.
  ConsoleRelay(Broker& broker, Server& server);
  ~ConsoleRelay();

  // After the broker's start.
  void ListenToPeers();
  // Null: this broker serves no clients, and refuses the console, too.
  void ServeWith(Dispatcher* dispatcher) { dispatcher_ = dispatcher; }
  // Asks the broker that advertises `address`. `done` gets the answer's frame, also from inside
  // the call; the caller keeps its own deadline. kUnavailable, kTimedOut.
  void Ask(const HostPort& address, RelayedRequest request, Duration timeout, Done<Slice> done);

 private:
  void AnswerHere(RelayedRequest request, Done<Slice> done);
  void AnswerQuery(const RelayedRequest& request, Done<Slice> done);

  Broker& broker_;
  const std::unique_ptr<ConsoleAnswers> answers_;
  Dispatcher* dispatcher_ = nullptr;
  std::uint64_t last_connection_ = std::uint64_t{1} << 63;  // far from the ids of real ones
};

}  // namespace kronika::broker
