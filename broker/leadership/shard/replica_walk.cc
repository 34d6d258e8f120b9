#include "broker/leadership/shard/replica_walk.h"

#include <algorithm>

namespace kronika::broker {

std::string_view RoleOf(const raft::NodeStatus& status) {
  const auto& learners = status.membership.learners;
  const bool learner = std::ranges::find(learners, status.self) != learners.end();
  if (learner) return "learner";
  return raft::Name(status.role);
}

bool ReplicaWalk::Step(raft::GroupManager& groups, const metadata::Image& image,
                       const Visit& visit) {
  return walk_.Step(groups, [&](raft::Group& group) {
    const metadata::PartitionRef place = image.FindGroup(group.id());
    if (!place || !place.topic->hidden) visit(group, place);
  });
}

}  // namespace kronika::broker
