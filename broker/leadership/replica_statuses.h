// Asks the shards for the statuses of this broker's replicas. On the main loop.
#pragma once

#include <functional>
#include <utility>
#include <vector>

#include "broker/model/sharded.h"
#include "broker/partition/partition.h"

namespace kronika::broker {

// A replica that is not here has the default status. An error: its shard did not answer.
using ReplicaStatuses = std::vector<Result<PartitionStatus>>;

// The statuses are in the order of `partitions`. `done` may run inside the call.
inline void AskForReplicaStatuses(const Sharded<Partitions>& shards,
                                  std::vector<PartitionId> partitions,
                                  std::move_only_function<void(ReplicaStatuses)> done) {
  shards.AskEach<PartitionStatus>(
      std::move(partitions), [&shards](const PartitionId& id) { return shards.map().Of(id); },
      [](Partitions& replicas, const PartitionId& id, Callback<PartitionStatus> answer) {
        const Partition* replica = replicas.Find(id.topic, id.number);
        answer(replica != nullptr ? replica->Status() : PartitionStatus{});
      },
      std::move(done));
}

}  // namespace kronika::broker
