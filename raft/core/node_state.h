// NodeState: what the roles of one replica share (Raft figure 2, "state on all servers"), and the
// Ready that they fill.
//
// Called by the replica's one owner. The term never falls, and neither does the commit index.
#pragma once

#include "raft/core/log.h"
#include "raft/core/node.h"
#include "raft/core/writes.h"

namespace kronika::raft {

// Terms stay below it: Kafka's leader epoch is an int32.
inline constexpr Term kTermEnd{std::uint64_t{1} << 31};

struct NodeState {
  NodeState(ReplicaId self_id, Options node_options, Recovered recovered, Rng& node_rng);

  Term term() const { return hard_state.term; }
  // Fills in the sender and the current term. Only an election message brings its own term.
  void Send(Message message);
  void SetCommit(Index index);
  void SetMembership(Membership next);

  const ReplicaId self;
  const Options options;
  Rng& rng;
  Log log;
  HardState hard_state;
  Writes writes;
  Membership membership;  // the applied one
  std::uint32_t membership_version = 1;
  Role role = Role::kFollower;
  ReplicaId leader;
  std::int64_t now_ticks = 0;
  Ready out;  // collects messages, reads and requests until the next TakeReady
};

}  // namespace kronika::raft
