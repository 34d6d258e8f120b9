// Outage: the replicas of one broker that serve nothing although the broker is alive. They are
// fenced, for example in an offline data directory, or their shard is silent.
//
// A plain value; any thread.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <vector>

#include "broker/model/sharded.h"

namespace kronika::broker {

struct Outage {
  std::vector<GroupId> fenced = {};  // sorted
  std::uint32_t shards = 0;          // beside the main one
  std::vector<std::uint32_t> silent_shards = {};

  bool empty() const { return fenced.empty() && silent_shards.empty(); }
  bool Includes(const metadata::Topic& topic, const metadata::Partition& partition) const {
    return std::ranges::binary_search(fenced, partition.group) ||
           std::ranges::contains(silent_shards, ShardOf(topic, partition, shards));
  }
};

// None of them is empty.
using Outages = std::map<BrokerId, Outage>;

}  // namespace kronika::broker
