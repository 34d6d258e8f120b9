// See sharded.h.
#include "broker/model/sharded.h"

#include <iterator>

namespace kronika::broker {

ShardId ShardOf(GroupId group, const metadata::PartitionRef& place, std::size_t shards,
                bool was_in_main) {
  if (place) return ShardOf(*place.topic, *place.partition, shards);
  return group == kMetadataGroup || was_in_main ? kMainShard : raft::ShardOfGroup(group, shards);
}

ShardId ShardMap::Of(const PartitionId& partition) const {
  if (size_ == 1) return kMainShard;
  const auto topic = image_()->FindStoredTopic(partition.topic);
  if (!topic || partition.number < 0 || partition.number >= std::ssize(topic->partitions))
    return kMainShard;
  return Of(*topic, *topic->partitions[static_cast<std::size_t>(partition.number)]);
}

ShardId ShardMap::Of(GroupId group) const {
  return size_ == 1 ? kMainShard : ShardOf(group, image_()->FindGroup(group), size_ - 1, false);
}

}  // namespace kronika::broker
