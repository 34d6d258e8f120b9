// See sharded.h.
#include "broker/model/sharded.h"

#include <iterator>

namespace kronika::broker {

ShardId ShardMap::Of(const PartitionId& partition) const {
  if (size_ == 1) return kMainShard;
  const auto topic = image_()->FindStoredTopic(partition.topic);
  if (!topic || partition.number < 0 || partition.number >= std::ssize(topic->partitions))
    return kMainShard;
  return Of(*topic, *topic->partitions[static_cast<std::size_t>(partition.number)]);
}

ShardId ShardMap::Of(GroupId group) const {
  if (size_ == 1 || group == kMetadataGroup) return kMainShard;
  const metadata::PartitionRef place = image_()->FindGroup(group);
  return place ? Of(*place.topic, *place.partition) : raft::ShardOfGroup(group, size_ - 1);
}

}  // namespace kronika::broker
