// DeleteRecords: the starts of a topic's partitions move forward.
//
// Blocking, through a Cluster that the caller owns. Repeating it is success, so that partitions
// whose leader moves are asked for again.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>

#include "cmd/client/net/cluster.h"

namespace kronika::client {

inline constexpr std::string_view kTrimNeedsDeletePolicy =
    "only a topic whose cleanup.policy includes delete can be trimmed";

struct Trimmed {
  std::int64_t start = -1;  // where the partition begins now
  std::string error = {};   // why not; empty: it does
  bool denied = false;      // the error is a refused login or a missing right
};

// By partition; `before` has the first offset that stays, by partition.
std::map<std::int32_t, Trimmed> TrimPartitions(Cluster& cluster, const std::string& topic,
                                               std::map<std::int32_t, std::int64_t> before,
                                               Moment deadline);

}  // namespace kronika::client
