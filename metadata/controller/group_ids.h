// GroupIdAllocator: chooses the Raft group ids of new partitions, and with them their shards.
//
// A group's id determines its *slot*, and the slot its shard for every shard count
// (raft/wire/links.h). The allocator skips ids so that each broker's replicas and preferred leaders
// spread evenly over the slots: first those of the topic, then those of all topics.
//
// Pure; any thread.
// 1. Ids rise, and at most 63 are skipped for a partition.
// 2. Ids are skipped only if that improves the spread, and more of them only for a larger gain.
// 3. Ids are consecutive for internal topics, and above 2^31.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <span>
#include <string_view>

#include "metadata/image/image.h"
#include "raft/wire/links.h"

namespace kronika::metadata {

// What a broker has in each slot.
struct SlotLoad {
  std::array<std::int32_t, raft::kSlots> replicas = {};
  std::array<std::int32_t, raft::kSlots> leaders = {};
};
using SlotLoads = std::map<BrokerId, SlotLoad>;

class GroupIdAllocator {
 public:
  // Walks all partitions once, as LoadOf does. `image` must outlive the allocator.
  explicit GroupIdAllocator(const Image& image);

  // Sets the groups of `partitions`, which have their replicas. `topic` may be new.
  void Assign(std::string_view topic, std::span<PartitionPlaced> partitions) const;
  // The partitions of the last Assign will be created: later ones get higher ids, and avoid their
  // slots.
  void Reserve(std::string_view topic, std::span<const PartitionPlaced> partitions);

 private:
  const Image& image_;
  GroupId next_;
  SlotLoads loads_;
};

}  // namespace kronika::metadata
