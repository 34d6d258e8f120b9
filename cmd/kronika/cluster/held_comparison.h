// Where the partitions of a held broker leave the cluster's history, asked at the admin ports of
// both, since the two do not speak to each other.
//
// Main thread; blocks, and tells its progress. Two histories that have parted never meet again, so
// a few single batches of each partition are compared, found by bisection.
#pragma once

#include <string>
#include <vector>

#include "cmd/kronika/cluster/broker_target.h"

namespace kronika::cmd {

struct HeldPartition {
  std::string topic;
  std::int32_t partition = 0;
  std::int64_t differs_from = -1;  // -1: it could not be compared
  std::int64_t end_offset = 0;     // on the held broker
  std::string text = {};
};

// Those of which the held broker may have records that the cluster lacks. `topic` empty: of all.
Result<std::vector<HeldPartition>> CompareHeld(const AdminAccess& cluster, const HostPort& held,
                                               std::string_view topic);

}  // namespace kronika::cmd
