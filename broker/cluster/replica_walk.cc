#include "broker/cluster/replica_walk.h"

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
  if (ids_.empty()) groups.ForEach([this](raft::Group& group) { ids_.push_back(group.id()); });
  for (const std::size_t end = std::min(ids_.size(), next_ + kPerStep); next_ < end; ++next_) {
    const metadata::PartitionRef place = image.FindGroup(ids_[next_]);
    if (place && place.topic->hidden) continue;
    if (raft::Group* group = groups.Find(ids_[next_])) visit(*group, place);
  }
  return next_ == ids_.size();
}

}  // namespace kronika::broker
