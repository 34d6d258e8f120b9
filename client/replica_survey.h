// What only the brokers of a partition know of it: its offsets, and each replica's size and end.
//
// Blocking, through a Cluster that the caller owns. What nobody tells is left out, and a broker
// that fails to answer is not asked again, however many partitions it has.
#pragma once

#include <map>
#include <optional>
#include <vector>

#include "client/admin/moves.h"
#include "client/net/cluster.h"

namespace kronika::client {

struct PartitionSurvey {
  std::optional<std::int64_t> start;
  std::optional<std::int64_t> end;                     // the leader's high watermark
  std::optional<std::int64_t> stable;                  // no transaction is open below it
  std::map<std::int32_t, std::int64_t> bytes;          // by broker
  std::map<std::int32_t, std::int64_t> follower_ends;  // high watermarks, by broker
  // From the leader of a tiered partition.
  std::optional<std::int64_t> remote_bytes;
  std::optional<std::int64_t> pending_bytes;
};
// Has every partition that was asked for.
using Survey = std::map<PartitionName, PartitionSurvey>;

// Of the partitions that `topics` list, which come from this cluster's Describe().
Survey SurveyReplicas(Cluster& cluster, const std::vector<TopicInfo>& topics);
// The same with the sizes alone.
Survey SurveySizes(Cluster& cluster, const std::vector<TopicInfo>& topics);

}  // namespace kronika::client
