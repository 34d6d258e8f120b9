// ReplicaReplacer: the one way in which a broker gives up a replica of its own, so that the
// controller places an empty one here. It serves the repairs of fenced and of offline replicas.
//
// On the main loop. The replica may hold the last copy of some records. So it is given up only if
// its leader has just said that it has a majority without it, and only through the gate (SAFETY A4,
// A11, H4).
#pragma once

#include <chrono>
#include <functional>
#include <utility>
#include <vector>

#include "base/log.h"
#include "base/scope.h"
#include "broker/model/deletion_gate.h"
#include "broker/rpc/controller_link.h"
#include "metadata/image/image.h"
#include "raft/leader_states.h"

namespace kronika::broker {

struct RepairEnvironment {
  Loop& loop;
  Log& log;
  raft::Calls& calls;
  ControllerLink& controller;
  const raft::LeaderStates& leaders;
  std::function<metadata::ImagePtr()> image;
  BrokerId self;
  DeletionGate& gate;
};

class ReplicaReplacer {
 public:
  static constexpr Duration kControllerPatience = std::chrono::seconds(5);

  // A leader's answer that it has a majority without this broker.
  class Spare {
   public:
    GroupId group() const { return group_; }

   private:
    friend ReplicaReplacer;
    explicit Spare(GroupId group) : group_(group) {}
    GroupId group_;
  };

  explicit ReplicaReplacer(RepairEnvironment environment) : environment_(std::move(environment)) {}

  // The replica that the image places here; not valid() if it may not be replaced now. A change of
  // members is carried out first, unless it waits for this very replica.
  raft::ReplicaId FindReplaceable(const metadata::Image& image, GroupId group) const;
  // kNoBroker unless another broker is known to lead.
  BrokerId FindOtherLeader(GroupId group) const;
  // Yields those of `groups` that are spare, in their order.
  void AskLeader(BrokerId leader, std::vector<GroupId> groups, Callback<std::vector<Spare>> done);
  // In the turn of the leader's answer. False: the gate is closed, and `done` is not called.
  bool Replace(const Spare& spare, raft::ReplicaId own, Callback<void> done);

 private:
  const RepairEnvironment environment_;
  Scope scope_{environment_.loop};
};

}  // namespace kronika::broker
