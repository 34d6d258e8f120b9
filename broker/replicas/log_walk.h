// LogWalk: goes through a broker's replicas by group id, in steps of about equal work: a replica
// counts with its segments, which plans of retention and compaction look at.
//
// On the shard's loop. Replicas may come and go between two steps.
#pragma once

#include <cstddef>
#include <functional>
#include <optional>

#include "broker/partition/replica.h"

namespace kronika::broker {

struct WalkedReplica {
  GroupId group;
  Replica* replica = nullptr;  // null: it is passed over
};
// The replica with the least id that is not below the given one; none behind the last.
using FirstReplicaFrom = std::function<std::optional<WalkedReplica>(GroupId)>;

// Null: it has gone, or is passed over.
inline Replica* FindWalked(const FirstReplicaFrom& first_from, GroupId group) {
  const auto found = first_from(group);
  return found && found->group == group ? found->replica : nullptr;
}

class LogWalk {
 public:
  // Replicas and segments together; a replica is never divided.
  static constexpr std::size_t kPerStep = 2'000;

  // Calls `visit(GroupId, Replica&)`. True: none is left.
  template <class Visit>
  bool Step(const FirstReplicaFrom& first_from, const Visit& visit) {
    for (std::size_t work = 0; work < kPerStep; ++work) {
      const auto next = first_from(from_);
      if (!next) return true;
      from_ = GroupId{next->group.value + 1};
      if (!next->replica) continue;
      work += next->replica->log().segment_count();
      visit(next->group, *next->replica);
    }
    return false;
  }

 private:
  GroupId from_;
};

}  // namespace kronika::broker
