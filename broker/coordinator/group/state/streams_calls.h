// What the heartbeat of a streams group and its answer have beyond those of a consumer group. Tasks
// travel in the fields that consumers use for partitions (streams_topology.h).
//
// Plain values. Source: KIP-1071.
#pragma once

#include <memory>
#include <optional>

#include "broker/coordinator/group/state/streams_topology.h"

namespace kronika::broker {

// Where a member serves interactive queries.
struct UserEndpoint {
  std::string host;
  std::uint16_t port = 0;
  bool operator==(const UserEndpoint&) const = default;
};

// For each task, by its set of active tasks and its number: the sum of its changelogs' offsets.
using TaskOffsets = std::map<std::pair<Uuid, std::int32_t>, std::int64_t>;

// The state that a member's process has on its disk, as last reported. Either may be null.
struct LocalState {
  std::shared_ptr<const TaskOffsets> offsets = {};
  std::shared_ptr<const TaskOffsets> end_offsets = {};
};

// A field without a value means "as before".
struct StreamsHeartbeat {
  std::shared_ptr<const StreamsTopology> topology = {};  // of a join
  std::optional<std::string> process = {};
  std::optional<UserEndpoint> endpoint = {};
  std::optional<TextPairs> tags = {};
  LocalState state = {};
  std::int32_t endpoints_epoch = 0;  // of the QueryEndpoints that the member has
  bool shutdown = false;             // of the whole application
  bool knows_missing_tags = false;   // that status came with version 1
};

// What the topology's and the member's records take for it, roughly.
inline std::size_t RecordBytes(const StreamsHeartbeat& call) {
  std::size_t out = call.topology ? call.topology->RecordBytes() : 0;
  if (call.process) out += call.process->size();
  if (call.endpoint) out += call.endpoint->host.size();
  if (!call.tags) return out;
  for (const auto& [key, value] : *call.tags) out += 8 + key.size() + value.size();
  return out;
}

struct StreamsStatus {
  // The numbers are Kafka's.
  enum class Code : std::int8_t {
    kStaleTopology = 0,
    kMissingSourceTopics = 1,
    kIncorrectlyPartitionedTopics = 2,
    kMissingInternalTopics = 3,
    kShutdownApplication = 4,
    kAssignmentDelayed = 5,
    kMissingClientTags = 6,
  };
  Code code = Code::kStaleTopology;
  std::string detail;
};

// Which endpoint has the state of which partitions.
struct QueryEndpoints {
  using Partitions = std::vector<std::pair<std::string, std::vector<std::int32_t>>>;  // by topic
  struct Member {
    UserEndpoint endpoint;
    Partitions active = {};
    Partitions standby = {};
  };
  // A hash of the members, so that it means the same at the next coordinator. 0: there are none.
  std::int32_t epoch = 0;
  std::vector<Member> members = {};
};

struct StreamsAnswer {
  std::shared_ptr<const StreamsTopology> topology;  // names the task sets of the assignment
  std::vector<StreamsStatus> statuses = {};
  std::int32_t task_offset_interval_ms = 0;
  std::int64_t acceptable_recovery_lag = 0;
  std::int32_t endpoints_epoch = 0;
  std::shared_ptr<const QueryEndpoints> endpoints = {};  // null: as before
  // For the handler to create, with the caller's rights.
  std::shared_ptr<const std::vector<InternalTopic>> missing_topics = {};
};

}  // namespace kronika::broker
