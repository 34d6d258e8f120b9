// The metrics whose cost grows with partitions or consumer groups. On the main loop, in steps.
#pragma once

#include <functional>

#include "broker/admin/metrics/shard_walks.h"
#include "broker/api/members.h"
#include "broker/model/metrics.h"
#include "broker/node/broker.h"

namespace kronika::broker {

// Gives the whole text of /metrics. Sums over the replicas here are left out while a shard does not
// answer, since they would be too low.
void AddGrowingMetrics(const WalkOwner& owner, Broker& broker, admin::MetricsText others,
                       std::function<void(api::Document)> done);

}  // namespace kronika::broker
