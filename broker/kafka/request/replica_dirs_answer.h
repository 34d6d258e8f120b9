// The answer to AlterReplicaLogDirs, for its handler and for the gate. The schema cannot echo it:
// the request lists partitions by directory, and the response by topic.
//
// Pure.
#pragma once

#include <cstdint>
#include <map>
#include <string_view>

#include "proto/kafka/alter_replica_log_dirs.h"

namespace kronika::broker {

// Each partition has `error_of(path, topic, partition)` once, for the last path that names it.
template <class ErrorOf>
kafka::AlterReplicaLogDirsResponse AnswerEachReplica(
    const kafka::AlterReplicaLogDirsRequest& request, ErrorOf error_of) {
  std::map<std::string_view, std::map<std::int32_t, std::string_view>> paths;
  for (const auto& directory : request.dirs) {
    for (const auto& topic : directory.topics) {
      for (const std::int32_t partition : topic.partitions)
        paths[topic.name][partition] = directory.path;
    }
  }
  kafka::AlterReplicaLogDirsResponse response;
  for (const auto& [topic, partitions] : paths) {
    auto& result = response.results.emplace_back();
    result.topic_name = topic;
    for (const auto& [partition, path] : partitions) {
      result.partitions.push_back(
          {.partition_index = partition, .error_code = error_of(path, topic, partition)});
    }
  }
  return response;
}

}  // namespace kronika::broker
