// ReplicaWalk: visits the Raft groups that have a replica in a shard, by id and in steps.
//
// On the shard's loop. Those of hidden topics are left out.
#pragma once

#include <cstddef>
#include <functional>
#include <string_view>

#include "metadata/image/image.h"
#include "raft/group_walk.h"

namespace kronika::broker {

// As /v1/status and /metrics name it.
std::string_view RoleOf(const raft::NodeStatus& status);

class ReplicaWalk {
 public:
  static constexpr std::size_t kPerStep = raft::GroupWalk::kPerStep;
  // The metadata group has no place, nor has a group that the image does not know yet.
  using Visit = std::function<void(raft::Group&, const metadata::PartitionRef& place)>;

  // True: it was the last.
  bool Step(raft::GroupManager& groups, const metadata::Image& image, const Visit& visit);

 private:
  raft::GroupWalk walk_;
};

}  // namespace kronika::broker
