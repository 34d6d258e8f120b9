#include "cmd/client/topic_changes.h"

#include <algorithm>

#include "proto/kafka/create_partitions.h"
#include "proto/kafka/delete_topics.h"

namespace kronika::client {
namespace {

using kafka::KafkaError;

// Intents of DeleteTopics.
constexpr std::int8_t kForGood = 1;
constexpr std::int8_t kUndo = 3;

// The topics that are hidden afterwards. `name` is for errors.
Result<std::vector<HiddenTopic>> Ask(Cluster& cluster, kafka::DeleteTopicsRequest request,
                                     const std::string& name) {
  request.timeout_ms = PatienceOfBroker(cluster);
  request.list_hidden = true;
  auto answer = cluster.CallAny(request, cluster.options().request_timeout);
  if (!answer) return std::unexpected(std::move(answer).error());
  for (const auto& each : answer->responses) {
    if (each.error_code == KafkaError::kNone) continue;
    return std::unexpected(
        FromKafka(each.error_code, "topic " + name, each.error_message.value_or("")));
  }
  std::vector<HiddenTopic> out;
  for (const auto& each : answer->hidden_topics)
    out.push_back({each.name, each.topic_id, each.partitions, each.from_ms, each.until_ms});
  return out;
}

}  // namespace

Status AddPartitions(Cluster& cluster, const std::string& topic, std::int32_t partitions,
                     bool dry_run) {
  kafka::CreatePartitionsRequest request;
  request.validate_only = dry_run;
  request.timeout_ms = PatienceOfBroker(cluster);
  auto& wanted = request.topics.emplace_back();
  wanted.name = topic;
  wanted.count = partitions;
  wanted.assignments.reset();
  auto answer = cluster.CallAny(request, cluster.options().request_timeout);
  if (!answer) return std::unexpected(std::move(answer).error());
  for (const auto& each : answer->results) {
    if (each.error_code == KafkaError::kNone) continue;
    return std::unexpected(
        FromKafka(each.error_code, "topic " + topic, each.error_message.value_or("")));
  }
  return {};
}

Result<std::vector<HiddenTopic>> ListHiddenTopics(Cluster& cluster) {
  return Ask(cluster, {}, "");
}

Result<std::optional<HiddenTopic>> RemoveTopic(Cluster& cluster, const std::string& topic,
                                               bool for_good) {
  kafka::DeleteTopicsRequest request;
  request.topics.emplace_back().name = topic;
  request.topic_names.push_back(topic);
  if (for_good) request.intent = kForGood;
  const auto hidden = Ask(cluster, std::move(request), topic);
  if (!hidden) return std::unexpected(hidden.error());
  const auto kept = std::ranges::find(*hidden, topic, &HiddenTopic::name);
  return kept == hidden->end() ? std::nullopt : std::optional(*kept);
}

// By id: a broker that passes over the intent must not delete a topic of that name.
Status UndeleteTopic(Cluster& cluster, const HiddenTopic& topic) {
  kafka::DeleteTopicsRequest request;
  request.topics.emplace_back().topic_id = topic.id;
  request.intent = kUndo;
  const auto hidden = Ask(cluster, std::move(request), topic.name);
  if (!hidden) return std::unexpected(hidden.error());
  return {};
}

}  // namespace kronika::client
