// DeleteRecords: the starts of a topic's partitions move forward.
//
// Blocking, through a Cluster that the caller owns. Repeating it is success, so that partitions
// whose leader moves are asked for again.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "client/net/cluster.h"

namespace kronika::client {

// Why the brokers would refuse to trim the topic. Empty if they would not, or if the user may not
// read its configs.
std::string WhyNotTrimmable(Cluster& cluster, const std::string& topic);

struct Trimmed {
  std::int64_t start = -1;  // where the partition begins now
  std::string error = {};   // why not; empty: it does
  bool denied = false;      // the error is a refused login or a missing right
  bool refused = false;     // the topic is protected, or its cleanup.policy lacks delete
};

// By partition; `before` has the first offset that stays, by partition.
std::map<std::int32_t, Trimmed> TrimPartitions(Cluster& cluster, const std::string& topic,
                                               std::map<std::int32_t, std::int64_t> before,
                                               Moment deadline);

}  // namespace kronika::client
