// See prefetch_groups.h.
#include "raft/group/prefetch_groups.h"

#include "base/prefetch.h"
#include "raft/group/group.h"

namespace kronika::raft {

void PrefetchGroups(std::span<Group* const> groups) {
  for (const Group* group : groups) Prefetch(*group);
  for (const Group* group : groups) {
    group->account_.Prefetch();
    group->applied_.Prefetch();
    for (const ReplicaStatus& replica : group->status_.replicas) Prefetch(replica);
    group->node_.Prefetch(1);
  }
  for (int depth = 2; depth <= Node::kPrefetchDepth; ++depth) {
    for (const Group* group : groups) group->node_.Prefetch(depth);
  }
}

}  // namespace kronika::raft
