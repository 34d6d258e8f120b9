// Whether every replica of a simulated cluster is where it should be: level with its leader, and,
// after a replacement, a new one. One thread.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "tests/sim/brokers/cluster_broker.h"

namespace kronika::sim {

using SimBrokers = std::vector<std::unique_ptr<SimBroker>>;

std::vector<GroupId> AllGroups(const metadata::Image& image);
// Whether those of some group are about to change.
bool MembersChange(const metadata::Image& image);

// All brokers run, and each group's leader says that every replica is live and has what the leader
// had a moment ago.
bool EveryReplicaLevel(const SimBrokers& brokers);

// Runs the cluster until `replica` answers. None: it does not within ten seconds.
std::optional<broker::ReadResult> AwaitRead(SimScheduler& scheduler, broker::Partition& replica,
                                            const broker::ReadRequest& request);

// For a violation: each broker's groups, and what keeps it from being ready.
std::string DescribeGroups(const SimBrokers& brokers);

// No membership is about to change, and the metadata group has as many voters as it was founded
// with: one more loss can be borne.
bool Whole(const metadata::Image& image);

// The cluster is whole, and every replica of the broker was placed after it was replaced.
bool Renewed(const metadata::Image& image, BrokerId broker, const Uuid& directory);

}  // namespace kronika::sim
