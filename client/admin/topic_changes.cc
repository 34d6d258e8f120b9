#include "client/admin/topic_changes.h"

#include <algorithm>

#include "metadata/image/image.h"
#include "proto/kafka/create_partitions.h"
#include "proto/kafka/delete_topics.h"

namespace kronika::client {
namespace {

// Intents of DeleteTopics.
constexpr std::int8_t kForGood = 1;
constexpr std::int8_t kDiscard = 2;
constexpr std::int8_t kUndo = 3;
constexpr std::int8_t kUndoAs = 4;
constexpr std::int8_t kRename = 5;

struct HiddenAfterwards {
  Uuid changed;  // the topic that the request named
  DeletionTerms terms;

  std::optional<HiddenTopic> Kept() const {
    const auto kept = std::ranges::find(terms.hidden, changed, &HiddenTopic::id);
    return kept == terms.hidden.end() ? std::nullopt : std::optional(*kept);
  }
};

// `name` is for errors.
Result<HiddenAfterwards> Ask(Cluster& cluster, kafka::DeleteTopicsRequest request,
                             const std::string& name) {
  request.timeout_ms = PatienceOfBroker(cluster);
  request.list_hidden = true;
  KRONIKA_ASSIGN(auto answer, cluster.CallAny(request));
  KRONIKA_TRY(CheckParts(answer.responses, "topic " + name));
  HiddenAfterwards out{.changed = {}, .terms = {{}, answer.grace_ms}};
  if (!answer.responses.empty()) out.changed = answer.responses.front().topic_id;
  for (const auto& each : answer.hidden_topics)
    out.terms.hidden.push_back(
        {each.name, each.topic_id, each.partitions, each.from_ms, each.until_ms});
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
  KRONIKA_ASSIGN(auto answer, cluster.CallAny(request));
  return CheckParts(answer.results, "topic " + topic);
}

Result<std::vector<HiddenTopic>> ListHiddenTopics(Cluster& cluster) {
  KRONIKA_ASSIGN(auto terms, ReadDeletionTerms(cluster));
  return std::move(terms.hidden);
}

std::string DeletionTerms::WhyFinal(const std::string& topic) const {
  if (grace_ms == 0) return "delete.topic.grace.ms is 0";
  return metadata::Topic{.name = topic}.internal() ? "it is an internal topic" : "";
}

Result<DeletionTerms> ReadDeletionTerms(Cluster& cluster) {
  KRONIKA_ASSIGN(auto hidden, Ask(cluster, {}, ""));
  return std::move(hidden.terms);
}

Result<std::optional<HiddenTopic>> RemoveTopic(Cluster& cluster, const std::string& topic,
                                               bool for_good) {
  kafka::DeleteTopicsRequest request;
  request.topics.emplace_back().name = topic;
  request.topic_names.push_back(topic);
  if (for_good) request.intent = kForGood;
  KRONIKA_ASSIGN(const auto hidden, Ask(cluster, std::move(request), topic));
  return hidden.Kept();
}

Result<std::optional<HiddenTopic>> RemoveTopic(Cluster& cluster, const TopicInfo& topic,
                                               bool for_good) {
  kafka::DeleteTopicsRequest request;
  request.topics.emplace_back().topic_id = topic.id;
  if (for_good) request.intent = kForGood;
  KRONIKA_ASSIGN(const auto hidden, Ask(cluster, std::move(request), topic.name));
  return hidden.Kept();
}

Status DiscardTopic(Cluster& cluster, const HiddenTopic& topic) {
  kafka::DeleteTopicsRequest request;
  request.topics.emplace_back().topic_id = topic.id;
  request.intent = kDiscard;
  KRONIKA_TRY(Ask(cluster, std::move(request), topic.name));
  return {};
}

// By id: a broker that passes over the intent must not delete a topic of that name.
Status UndeleteTopic(Cluster& cluster, const HiddenTopic& topic, const std::string& name) {
  kafka::DeleteTopicsRequest request;
  request.topics.emplace_back().topic_id = topic.id;
  request.intent = name == topic.name ? kUndo : kUndoAs;
  if (name != topic.name) request.new_name = name;
  KRONIKA_TRY(Ask(cluster, std::move(request), topic.name));
  return {};
}

Status RenameTopic(Cluster& cluster, const TopicInfo& topic, const std::string& name) {
  kafka::DeleteTopicsRequest request;
  request.topics.emplace_back().topic_id = topic.id;
  request.intent = kRename;
  request.new_name = name;
  KRONIKA_TRY(Ask(cluster, std::move(request), topic.name));
  return {};
}

}  // namespace kronika::client
