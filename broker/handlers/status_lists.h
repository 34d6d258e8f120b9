// The lists of /v1/status that grow with the broker: Raft groups, the moves among them, and
// consumer groups.
//
// On the main loop, in steps, so its items are not all of one instant.
#pragma once

#include "broker/admin/metrics/shard_walks.h"
#include "broker/api/status.h"
#include "broker/node/broker.h"

namespace kronika::broker {

// Adds the lists that `status.query` asks for. It fails if a shard does not answer.
void AddStatusLists(const WalkOwner& owner, Broker& broker, api::BrokerStatus status,
                    Callback<api::BrokerStatus> done);

}  // namespace kronika::broker
