// kafka-topics.sh --describe.
#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <optional>
#include <set>

#include "client/admin/configs.h"
#include "client/admin/moves.h"
#include "cmd/cli/client_arguments.h"
#include "cmd/cli/terminal/output.h"
#include "cmd/cli/terminal/printable.h"
#include "cmd/kafka_tools/java_order.h"
#include "cmd/kafka_tools/matching_topics.h"
#include "cmd/kafka_tools/reassign.h"
#include "cmd/kafka_tools/tool.h"
#include "cmd/kafka_tools/topics.h"
#include "proto/kafka/describe_topic_partitions.h"

namespace kronika::cmd {
namespace {

using kafka::KafkaError;
using Topic = kafka::DescribeTopicPartitionsResponse::Topic;
using Partition = kafka::DescribeTopicPartitionsResponse::Partition;

constexpr std::int32_t kPageOfPartitions = 2000;

// All partitions of `names`, a page after the other.
std::expected<std::vector<Topic>, TopicFailure> AskForPartitions(
    client::Cluster& cluster, const std::vector<std::string>& names, std::int32_t page) {
  std::vector<Topic> out;
  kafka::DescribeTopicPartitionsRequest request;
  request.response_partition_limit = page;
  for (const auto& name : names) request.topics.push_back({.name = name});
  std::string next;
  while (true) {
    auto answer = cluster.CallAny(request);
    if (!answer) return std::unexpected(answer.error().Describe());
    for (auto& topic : answer->topics) {
      if (topic.error_code != KafkaError::kNone)
        return std::unexpected(FailureOf(topic.error_code, std::nullopt));
      if (out.empty() || out.back().name != topic.name) {
        out.push_back(std::move(topic));
      } else {
        std::ranges::move(topic.partitions, std::back_inserter(out.back().partitions));
      }
    }
    if (!answer->next_cursor) return out;
    next = answer->next_cursor->topic_name;
    request.cursor.emplace();
    request.cursor->topic_name = next;
    request.cursor->partition_index = answer->next_cursor->partition_index;
  }
}

struct Described {
  Topic topic;
  std::vector<client::ConfigInfo> configs;
  std::int64_t in_sync_min = 1;
};

using Moves = std::map<client::PartitionName, client::MoveUnderWay>;

const client::MoveUnderWay* MoveOf(const Moves& moves, const Topic& topic,
                                   const Partition& partition) {
  const auto found = moves.find({*topic.name, partition.partition_index});
  return found == moves.end() ? nullptr : &found->second;
}

std::size_t ReplicasOf(const Partition& partition, const client::MoveUnderWay* move) {
  return partition.replica_nodes.size() - (move ? move->adding.size() : 0);
}

std::string Elr(const std::optional<std::vector<std::int32_t>>& brokers) {
  return brokers ? JoinNumbers(*brokers) : "N/A";
}

void PrintPartition(const Topic& topic, const Partition& partition,
                    const client::MoveUnderWay* move) {
  std::string line =
      fmt::format("\tTopic: {}\tPartition: {}\tLeader: {}\tReplicas: {}\tIsr: {}", *topic.name,
                  partition.partition_index,
                  partition.leader_id < 0 ? "none" : std::to_string(partition.leader_id),
                  JoinNumbers(partition.replica_nodes), JoinNumbers(partition.isr_nodes));
  if (move != nullptr) {
    line += fmt::format("\tAdding Replicas: {}\tRemoving Replicas: {}", JoinNumbers(move->adding),
                        JoinNumbers(move->removing));
  }
  line += fmt::format("\tElr: {}\tLastKnownElr: {}", Elr(partition.eligible_leader_replicas),
                      Elr(partition.last_known_elr));
  PrintLine(line);
}

// What --describe prints of each topic.
class Report {
 public:
  Report(const Arguments& arguments, const Moves& moves, std::set<std::int32_t> live)
      : arguments_(arguments), moves_(moves), live_(std::move(live)) {}

  void Print(const Described& described) const {
    const Topic& topic = described.topic;
    if (!picks_partitions_) PrintTopic(described);
    if (arguments_.Has("--topics-with-overrides")) return;
    for (const Partition& partition : topic.partitions) {
      const auto* move = MoveOf(moves_, topic, partition);
      if (!picks_partitions_ || IsPicked(described, partition, move))
        PrintPartition(topic, partition, move);
    }
  }

 private:
  void PrintTopic(const Described& described) const {
    std::string configs;
    for (const auto& config : described.configs) {
      if (config.is_default()) continue;
      configs += fmt::format("{}{}={}", configs.empty() ? "" : ",", config.name, config.value);
    }
    if (arguments_.Has("--topics-with-overrides") && configs.empty()) return;
    const Topic& topic = described.topic;
    const Partition& first = topic.partitions.front();
    PrintLine(fmt::format(
        "Topic: {}\tTopicId: {}\tPartitionCount: {}\tReplicationFactor: {}\tConfigs: {}",
        *topic.name, topic.topic_id.ToString(), topic.partitions.size(),
        ReplicasOf(first, MoveOf(moves_, topic, first)), Printable(configs)));
  }

  bool IsPicked(const Described& described, const Partition& partition,
                const client::MoveUnderWay* move) const {
    const auto in_sync = static_cast<std::int64_t>(partition.isr_nodes.size());
    const bool led = partition.leader_id >= 0;
    return (arguments_.Has("--under-replicated-partitions") &&
            partition.isr_nodes.size() < ReplicasOf(partition, move)) ||
           (arguments_.Has("--unavailable-partitions") &&
            (!led || !live_.contains(partition.leader_id))) ||
           (arguments_.Has("--under-min-isr-partitions") &&
            (!led || in_sync < described.in_sync_min)) ||
           (arguments_.Has("--at-min-isr-partitions") && in_sync == described.in_sync_min);
  }

  const Arguments& arguments_;
  const Moves& moves_;
  const std::set<std::int32_t> live_;
  const bool picks_partitions_ = arguments_.Has("--under-replicated-partitions") ||
                                 arguments_.Has("--unavailable-partitions") ||
                                 arguments_.Has("--under-min-isr-partitions") ||
                                 arguments_.Has("--at-min-isr-partitions");
};

std::expected<std::vector<std::string>, TopicFailure> NamesOf(client::Cluster& cluster,
                                                              const Arguments& arguments) {
  const bool by_id = arguments.Has("--topic-id");
  std::optional<std::string> pattern;
  if (arguments.Has("--topic") && !by_id) pattern = arguments.Text("--topic");
  const auto topics = MatchingTopics(cluster, pattern, !arguments.Has("--exclude-internal"));
  if (!topics) return std::unexpected(TextOf(topics.error()));
  std::vector<std::string> out;
  for (const auto& topic : *topics) {
    if (!by_id || topic.id.ToString() == arguments.Text("--topic-id")) out.push_back(topic.name);
  }
  if (out.empty() && !arguments.Has("--if-exists") && (by_id || pattern)) {
    return std::unexpected(fmt::format("{} '{}' does not exist as expected",
                                       by_id ? "TopicId" : "Topic",
                                       by_id ? arguments.Text("--topic-id") : *pattern));
  }
  return out;
}

}  // namespace

TopicEnd DescribeTopics(client::Cluster& cluster, const Arguments& arguments) {
  KRONIKA_ASSIGN(const auto names, NamesOf(cluster, arguments));
  if (names.empty()) return {};
  std::int64_t page = kPageOfPartitions;
  if (arguments.Has("--partition-size-limit-per-response")) {
    const auto given =
        ReadNumber(arguments, "--partition-size-limit-per-response", {.first = 1, .last = 1 << 30});
    if (!given) return std::unexpected(given.error().text);
    page = *given;
  }
  KRONIKA_ASSIGN(auto topics, AskForPartitions(cluster, names, static_cast<std::int32_t>(page)));
  // Kafka's client copies them from map to map, with the capacities of Java 25.
  const std::size_t count = topics.size();
  for (const std::size_t capacity : {count, (count * 4 + 2) / 3, count})
    ArrangeAsJava(topics, capacity, [](const Topic& topic) { return JavaHashOf(*topic.name); });
  const auto moves = ListReassignments(cluster);
  std::set<std::int32_t> live;
  for (const auto& [id, broker] : cluster.brokers()) live.insert(id);
  const Moves none;
  const Report report(arguments, moves ? *moves : none, std::move(live));
  for (auto& topic : topics) {
    auto configs = client::DescribeConfigs(cluster, client::ConfigOwner::Topic(*topic.name));
    if (!configs) return std::unexpected(configs.error().text);
    ArrangeAsJava(*configs, kJavaCapacity,
                  [](const auto& config) { return JavaHashOf(config.name); });
    Described described{.topic = std::move(topic), .configs = std::move(*configs)};
    const auto min =
        std::ranges::find(described.configs, "min.insync.replicas", &client::ConfigInfo::name);
    if (min != described.configs.end()) described.in_sync_min = std::atoll(min->value.c_str());
    report.Print(described);
  }
  return {};
}

}  // namespace kronika::cmd
