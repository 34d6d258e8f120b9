// Which replicas are fenced, in the shards of this broker and on its peers. On the main loop.
//
// A fenced replica answers nobody, but its leader counts it as in sync for replica.lag.time.max.ms.
// Only its own broker knows better.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <vector>

#include "broker/node/broker.h"

namespace kronika::broker {

// Of replicas that are fenced because their data directory is offline.
enum class OfflineFences : std::uint8_t { kLeftOut, kIncluded };

// The groups, sorted. It fails if a shard does not answer.
void AskForFenced(const Sharded<Shard>& shards, OfflineFences offline,
                  Callback<std::vector<GroupId>> done);

// Each broker's groups, sorted and with the offline ones. A broker that did not respond is missing.
using FencedByBroker = std::map<BrokerId, std::vector<GroupId>>;

void ServeFencedGroups(Broker& self);
// `done` may run inside the call.
void CollectFencedGroups(Broker& self, const std::vector<BrokerId>& brokers,
                         std::function<void(FencedByBroker)> done);

}  // namespace kronika::broker
