// ShardSurvivor: a shard's part in a recovery. It freezes and thaws the shard's groups, describes
// their logs, and makes replicas go on alone. Survivor (survivor.h) directs it from the main loop.
//
// On the shard's loop. Source: safety rules A17 and B14.
// 1. While it is frozen, no log of the shard changes except by GoOnAlone(), and the shard's
//    deletion gate refuses.
// 2. A shard that meets another history freezes in that turn, before the main loop knows of it.
// 3. Each Freeze() fails the steps that still wait. So a step that the main loop has given up on
//    changes nothing behind a later survey.
#pragma once

#include <cstdint>
#include <functional>
#include <string_view>
#include <utility>
#include <vector>

#include "base/scope.h"
#include "broker/recovery/shard/shard_salvage.h"
#include "broker/recovery/survey.h"

namespace kronika::raft {
class Group;
class GroupManager;
struct Divergence;
struct Entry;
}  // namespace kronika::raft

namespace kronika::broker {

class Replicas;

// A shard's part of a Survey.
struct ShardSurvey {
  bool settled = true;
  Term term_max;
  std::vector<SurveyedReplica> replicas = {};  // of partitions, and without their topics
  std::vector<GroupId> fenced = {};
  OfflineGroups offline = {};
};

// A shard's part of a recovery plan.
struct ShardPlan {
  metadata::ImagePtr first;
  std::vector<std::pair<GroupId, raft::ReplicaId>> going_on_alone = {};
};

// What the group knows without its state machine. `unapplied` is its DurableUnapplied().
SurveyedReplica DescribeLog(raft::Group& group, const std::vector<raft::Entry>& unapplied);
// kInvalidArgument, with the advice to run the command again.
std::unexpected<Error> PlanDoesNotFit(std::string_view why);

class ShardSurvivor {
 public:
  struct Environment {
    Loop& loop;
    raft::GroupManager& groups;
    Replicas& replicas;
    ShardStorage storage;
    // Sends a message to Survivor::OnDiverged().
    std::function<void(const raft::Divergence&)> report_divergence;
  };

  // Takes the groups' hook for divergences.
  explicit ShardSurvivor(Environment environment);

  bool frozen() const { return frozen_; }
  void Freeze();
  void Thaw();

  void Describe(Callback<ShardSurvey> done);

  // kInvalidArgument: a replica that is to go on alone is not here.
  void CheckPlan(const ShardPlan& plan, Callback<void> done);
  // Waits until nothing is on its way to the disk or to a state machine, and then checks the plan.
  // kBusy: it was frozen anew meanwhile.
  void AwaitSettled(const ShardPlan& plan, Callback<void> done);
  // Moves aside the fenced replicas that the plan replaces. Then as AwaitSettled(), and then
  // changes the replicas. `done` runs when all that is durable.
  void GoOnAlone(const ShardPlan& plan, Callback<void> done);

 private:
  bool Settled() const;
  void ForceVoters(const ShardPlan& plan, Callback<void> done);
  void AddToSurvey(raft::Group& group, ShardSurvey& survey) const;

  const Environment environment_;
  bool frozen_ = false;
  std::uint64_t freezes_ = 0;  // calls of Freeze()
  Scope scope_{environment_.loop};
};

}  // namespace kronika::broker
