// The topology of a Kafka Streams application, as the coordinator of its group knows it.
//
// A topology consists of subtopologies. A *task* is one partition number of one subtopology. It has
// one active owner, which processes that partition of the subtopology's source topics, and may have
// standby owners, which keep copies of its state. A *task set* is all tasks of one subtopology in
// one role. It has an id that takes the place of a topic id in an Assignment, so the code that
// moves partitions between consumers also moves tasks.
//
// Immutable values and pure functions; any thread. Source: KIP-1071.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "base/ids.h"

namespace kronika::broker {

// The type and the protocol type, as clients are told.
inline constexpr std::string_view kStreamsType = "streams";

// Safety rule K9. The records of one assignment have to fit into a batch of 1 MiB.
inline constexpr std::size_t kSubtopologiesMax = 1'000;
inline constexpr std::size_t kSubtopologyIdBytesMax = 255;
inline constexpr std::size_t kTopologyTopicsMax = 5'000;  // some heartbeats look at each
inline constexpr std::int64_t kTasksMax = 20'000;

// Warm-up tasks are never assigned, as in Kafka 4.4.
enum class TaskRole : std::uint8_t { kActive, kStandby, kWarmup };

Uuid TaskSetOf(std::string_view subtopology, TaskRole role = TaskRole::kActive);
TaskRole RoleOf(const Uuid& task_set);
Uuid WithRole(Uuid task_set, TaskRole role);

using TextPairs = std::map<std::string, std::string, std::less<>>;

// A repartition or changelog topic, which the coordinator creates if it is missing.
struct InternalTopic {
  std::string name;
  std::int32_t partitions = 0;          // 0: derived from the source topics
  std::int16_t replication_factor = 0;  // 0 or -1: the default
  TextPairs configs = {};
  bool operator==(const InternalTopic&) const = default;
};

struct Subtopology {
  // Topics that are joined, and so need equal partition counts; as indexes into the lists below.
  struct CopartitionGroup {
    std::vector<std::int16_t> sources = {};
    std::vector<std::int16_t> repartition_sources = {};
    bool operator==(const CopartitionGroup&) const = default;
  };
  std::string id;
  std::vector<std::string> sources = {};
  std::vector<InternalTopic> repartition_sources = {};
  std::vector<std::string> repartition_sinks = {};
  std::vector<InternalTopic> changelogs = {};
  std::vector<CopartitionGroup> copartition_groups = {};
  bool operator==(const Subtopology&) const = default;

  // Its sources, then its repartition sources.
  std::vector<std::string_view> Inputs() const;
};

class StreamsTopology {
 public:
  StreamsTopology(std::int32_t epoch, std::vector<Subtopology> subtopologies);
  bool operator==(const StreamsTopology&) const = default;

  std::int32_t epoch() const { return epoch_; }
  const std::vector<Subtopology>& subtopologies() const { return subtopologies_; }  // by id
  // Every topic that it names.
  const std::set<std::string, std::less<>>& topics() const { return topics_; }
  // The topics that it reads, each with the set of the active tasks that do.
  const std::map<std::string, Uuid, std::less<>>& readers() const { return readers_; }
  // Null: the task set, of whichever role, is of another topology.
  const Subtopology* Find(const Uuid& task_set) const;

  // Why no cluster could run it; empty if one could. Other code relies on this check.
  std::string Fault() const;
  // No less than its record takes.
  std::size_t RecordBytes() const;

 private:
  std::int32_t epoch_;
  std::vector<Subtopology> subtopologies_;
  std::set<std::string, std::less<>> topics_;
  std::map<std::string, Uuid, std::less<>> readers_;
  std::map<Uuid, std::size_t> positions_;  // by the set of active tasks
};

}  // namespace kronika::broker
