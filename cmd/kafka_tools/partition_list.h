// The JSON files that name partitions for Kafka's tools:
//   {"partitions": [{"topic": "orders", "partition": 1, "offset": 20}], "version": 1}
//
// Main thread.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "base/result.h"

namespace kronika::cmd {

struct ListedPartition {
  std::string topic;
  std::int32_t partition = 0;
  std::int64_t offset = 0;  // only where it is asked for
};

// kInvalidArgument: it is no such file, or a partition is in it twice. The text is as Kafka's tools
// print it.
Result<std::vector<ListedPartition>> ReadPartitionList(const std::string& path, bool with_offsets);

struct PlannedReplicas {
  std::string topic;
  std::int32_t partition = 0;
  std::vector<std::int32_t> replicas;
  std::vector<std::string> log_dirs;  // one for each replica
};
inline constexpr std::string_view kAnyLogDir = "any";
// The same file with "replicas" and perhaps "log_dirs" for each partition. kInvalidArgument.
Result<std::vector<PlannedReplicas>> ReadReplicaPlan(const std::string& path);

// {"topics": [{"topic": "orders"}], "version": 1}. kInvalidArgument.
Result<std::vector<std::string>> ReadTopicList(const std::string& path);

}  // namespace kronika::cmd
