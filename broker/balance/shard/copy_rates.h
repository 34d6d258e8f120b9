// Passes the throttles of moves and the rate of catching up to replication. On the shard's loop.
#pragma once

#include "metadata/configs/live_configs.h"
#include "raft/snapshot_router.h"

namespace kronika::broker {

// What was set while the cluster ran, else the node file's.
void ApplyCopyRates(const metadata::Image& image, BrokerId self,
                    const metadata::BrokerSettings& node_file, raft::SnapshotRouter& snapshots);

}  // namespace kronika::broker
