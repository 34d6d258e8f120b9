// ControllerCalls: answers what brokers ask the controller, by ControllerService. On the worker's
// loop.
#pragma once

#include <functional>
#include <utility>

#include "base/rng.h"
#include "broker/controller/absence_check.h"
#include "broker/controller/controller_service.h"
#include "broker/controller/replacement_check.h"
#include "broker/controller/requester.h"
#include "broker/rpc/calls.h"
#include "raft/calls.h"

namespace kronika::broker {

class ControllerCalls {
 public:
  // Fails with one line for people if the broker may not be replaced.
  using CheckReplacement = std::function<void(const ReplacementRequest&, Done<void>)>;

  // `rng` draws the ids of topics.
  ControllerCalls(ControllerService& service, Rng& rng, CheckReplacement check)
      : service_(service), rng_(rng), check_replacement_(std::move(check)) {}

  // What a broker that registers said of its directory in its hello; unset: nobody knows.
  void SetLives(std::function<raft::Lives(const metadata::BrokerRegistered&)> asked) {
    lives_ = std::move(asked);
  }
  // Fails with one line for people if a broker may not be drained or taken out.
  using CheckState = std::function<void(const StateRequest&, Done<void>)>;
  void SetStateCheck(CheckState check) { check_state_ = std::move(check); }
  // Who answers CallKind::kAddBroker.
  using AddBroker = std::function<void(const Requester&, const Slice&, Done<Slice>)>;
  void SetAdditions(AddBroker add) { add_broker_ = std::move(add); }
  // Lets other brokers ask.
  void Serve(raft::Calls& calls);
  // `done` once, perhaps inside the call. kNotLeader: nothing was done; kUnavailable: the outcome
  // is unknown.
  void Handle(CallKind kind, const Slice& payload, Done<Slice> done);

 private:
  void Route(const Requester& who, CallKind kind, const Slice& payload, Done<Slice> done);
  void ChangeAccess(const Requester& who, const Slice& payload, Done<Slice> done);
  void DescribeQuorum(const Requester& who, Done<Slice> done);
  void TakeRecord(const Slice& payload, Done<Slice> done);
  void CreateTopics(const Requester& who, const Slice& payload, Done<Slice> done);
  void CreatePartitions(const Requester& who, const Slice& payload, Done<Slice> done);
  void DeleteTopics(const Requester& who, const Slice& payload, Done<Slice> done);
  void AllocateProducerIds(const Slice& payload, Done<Slice> done);
  void ReplaceReplica(const Slice& payload, Done<Slice> done);
  void RaiseVersion(const Requester& who, const Slice& payload, Done<Slice> done);
  void MovePartitions(const Requester& who, const Slice& payload, Done<Slice> done);
  void AlterConfigs(const Requester& who, const Slice& payload, Done<Slice> done);
  void ReplaceBroker(const Requester& who, const ReplacementRequest& request, Done<Slice> done);
  void ChangeState(const Requester& who, const StateRequest& request, Done<Slice> done);

  ControllerService& service_;
  Rng& rng_;
  CheckReplacement check_replacement_;
  CheckState check_state_;
  AddBroker add_broker_;
  std::function<raft::Lives(const metadata::BrokerRegistered&)> lives_;
};

}  // namespace kronika::broker
