// See isr.h.
#include "broker/partition/isr.h"

#include <algorithm>

namespace kronika::broker {
namespace {

bool IsInSync(const raft::ReplicaStatus& replica, std::int64_t lag_ticks_max) {
  const bool presumed = !replica.acknowledged;
  return replica.ticks_since_caught_up <=
         (presumed ? std::min(lag_ticks_max, kPresumedTicks) : lag_ticks_max);
}

}  // namespace

std::vector<BrokerId> InSyncReplicas(const raft::NodeStatus& status, std::int64_t lag_ticks_max) {
  if (status.lost_quorum) return {status.self.broker};
  if (status.role != raft::Role::kLeader) return {};
  std::vector<BrokerId> out;
  out.reserve(status.membership.voters.size());
  for (const raft::ReplicaId& voter : status.membership.voters) {
    const auto replica = std::ranges::find(status.replicas, voter, &raft::ReplicaStatus::id);
    const bool caught_up = voter == status.self ||
                           (replica != status.replicas.end() && IsInSync(*replica, lag_ticks_max));
    if (caught_up) out.push_back(voter.broker);
  }
  return out;
}

Index ReplicatedIndex(const raft::NodeStatus& status, std::size_t replicas_min) {
  const auto match_of = [&](const raft::ReplicaStatus& replica) {
    return replica.id == status.self ? status.durable : replica.match;
  };
  const auto voters_with = [&](Index index) {
    return static_cast<std::size_t>(std::ranges::count_if(
        status.replicas, [&](const auto& each) { return each.voter && match_of(each) >= index; }));
  };
  const std::size_t wanted = std::max(voters_with(Index{}) / 2 + 1, replicas_min);
  // Replicas are few, so to count for each is cheaper than to copy and sort them.
  Index out;
  for (const auto& replica : status.replicas) {
    const Index match = match_of(replica);
    if (match > out && voters_with(match) >= wanted) out = match;
  }
  return out;
}

}  // namespace kronika::broker
