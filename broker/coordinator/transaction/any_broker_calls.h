// AnyBrokerCalls: raft::Calls whose target may be this broker. Such a call skips the network, and
// has the same handler and time limit.
//
// The broker's loop. `done` never runs inside Start. Neither it nor a handler runs after the scope
// that is its loop has ended.
#pragma once

#include "base/scope.h"
#include "broker/rpc/peer_calls.h"
#include "raft/calls.h"

namespace kronika::broker {

class AnyBrokerCalls {
 public:
  AnyBrokerCalls(Loop& loop, raft::Calls& peers, BrokerId self);

  void SetHandler(std::uint32_t kind, raft::Calls::Handler handler);
  void Start(BrokerId to, std::uint32_t kind, Slice payload, Duration timeout, Done<Slice> done);

 private:
  bool SendHere(std::optional<raft::Call> call, std::optional<raft::CallAnswer> answer);

  Loop& loop_;
  raft::Calls& peers_;
  const BrokerId self_;
  raft::Calls here_;
  Scope scope_{loop_};
};

}  // namespace kronika::broker
