// Node::Impl: the roles of one replica over their shared state. It applies the rule of terms (Raft
// §5.1), gives each message to its role, and makes the transitions between roles.
//
// Called by the replica's one owner. `leading` exists exactly while the role is kLeader.
#pragma once

#include <memory>

#include "raft/core/election.h"
#include "raft/core/follower.h"
#include "raft/core/leader.h"

namespace kronika::raft {

struct Node::Impl final : NodeState, Transitions {
  using NodeState::NodeState;

  void Step(Message&& message, bool refuse);
  void Dispatch(Message&& message, bool refuse);
  void FollowLeader(ReplicaId from);
  bool LeaderAlive() const;
  void SetTerm(Term next) override;
  void BecomeFollower(Term next, ReplicaId new_leader) override;
  void BecomeLeader(bool by_transfer) override;
  void StepDown();
  void Adopt(Membership next);
  bool RoleChanged() const;

  Election election{*this, *this};
  Follower follower{*this};
  std::unique_ptr<Leader> leading;  // most replicas follow, and save its size
  bool lost_quorum = false;
  Role reported_role = Role::kFollower;  // in the last Ready, as are the next two
  Term reported_term = hard_state.term;
  ReplicaId reported_leader;
};

}  // namespace kronika::raft
