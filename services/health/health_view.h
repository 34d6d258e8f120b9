// Asks a cluster what health.h judges.
//
// Any thread (the console calls it, too).
#pragma once

#include <string>

#include "client/net/cluster.h"
#include "services/health/health.h"

namespace kronika::health {

constexpr client::Milliseconds kAnswerMax{1000};  // a broker that needs longer does not answer

// `info` as it was told, and who of the brokers that it names answers.
HealthView LookAt(client::Cluster& cluster, client::ClusterInfo info, std::size_t brokers_expected);

// Warnings() of the cluster. What it does not tell, for want of a right say, gives no warning.
std::vector<std::string> LookForWarnings(client::Cluster& cluster, const client::ClusterInfo& info);

}  // namespace kronika::health
