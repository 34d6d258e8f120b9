// The rules of the APIs that describe topics and the cluster.
//
// The broker's loop. A request for all topics becomes one that names those which the caller may
// see; the names are views into the image, which the handler keeps from this turn on.
// Source: Kafka's KafkaApis and DescribeTopicPartitionsRequestHandler; KIP-430.
#include <algorithm>

#include "broker/kafka/request/lookup.h"
#include "broker/kafka/rights/needs.h"
#include "proto/kafka/describe_cluster.h"
#include "proto/kafka/describe_topic_partitions.h"
#include "proto/kafka/metadata.h"

namespace kronika::broker::rights {
namespace {

using kafka::DescribeTopicPartitionsRequest;
using kafka::DescribeTopicPartitionsResponse;
using kafka::MetadataRequest;
using kafka::MetadataResponse;

template <class Topic>
void NameShownTopics(const Access& access, const Right& right, std::vector<Topic>& topics) {
  access.image().topic_names.ForEach([&](const std::string& name, const Uuid&) {
    if (access.Shows(right, name)) topics.emplace_back().name = name;
  });
}

template <class Request>
void LimitTopicOperations(Check<Request>& check) {
  check.Amend([access = check.access()](auto& response) {
    for (auto& topic : response.topics) {
      if (!topic.name) continue;
      access.KeepAllowed(topic.topic_authorized_operations,
                         {metadata::ResourceType::kTopic, *topic.name});
    }
  });
}

template <class Request>
void LimitClusterOperations(Check<Request>& check, const Right& right) {
  if (!check.request().include_cluster_authorized_operations) return;
  check.Amend([access = check.access(), told = check.access().Allows(right, {})](auto& response) {
    if (!told) response.cluster_authorized_operations = 0;
    access.KeepAllowed(response.cluster_authorized_operations, metadata::kClusterResource);
  });
}

// Leaves either the name or the id, so that the handler looks up what was checked.
void KeepOneKey(MetadataRequest::Topic& asked) {
  if (asked.name == "" && !asked.topic_id.IsZero()) asked.name.reset();
  if (asked.name) asked.topic_id = {};
}

bool MayAsk(const Access& access, const MetadataRequest::Topic& asked, bool creates) {
  if (!asked.name) {
    const auto topic = access.image().FindTopic(asked.topic_id);
    return !topic || access.Allows(MetadataNeeds::kTopic, topic->name);
  }
  if (!access.Allows(MetadataNeeds::kTopic, *asked.name)) return false;
  return !creates || access.image().FindTopic(*asked.name) ||
         access.Allows(MetadataNeeds::kCreation, *asked.name);
}

void CheckNamedTopics(Check<MetadataRequest>& check) {
  auto& topics = *check.request().topics;
  std::ranges::for_each(topics, KeepOneKey);
  DropRepeats(topics, [](const auto& asked) { return std::pair(asked.name, asked.topic_id); });
  const bool creates =
      check.request().allow_auto_topic_creation && check.settings().auto_create_topics;
  RefusedParts<MetadataResponse::Topic> refused;
  refused.TakeOut(topics, [&](const auto& asked) -> std::optional<MetadataResponse::Topic> {
    if (MayAsk(check.access(), asked, creates)) return std::nullopt;
    MetadataResponse::Topic out;
    out.error_code = KafkaError::kTopicAuthorizationFailed;
    out.name = asked.name;
    out.topic_id = asked.topic_id;
    return out;
  });
  if (refused.empty()) return;
  check.Amend([refused = std::move(refused)](MetadataResponse& response) mutable {
    refused.PutBack(response.topics);
  });
}

bool NamesCursor(const DescribeTopicPartitionsRequest& request) {
  return std::ranges::any_of(
      request.topics, [&](const auto& topic) { return topic.name == request.cursor->topic_name; });
}

}  // namespace

void ApplyRule(Check<MetadataRequest>& check) {
  MetadataRequest& request = check.request();
  const auto means_all = [&] {
    return !request.topics || (check.version() == 0 && request.topics->empty());
  };
  if (means_all()) {
    NameShownTopics(check.access(), MetadataNeeds::kTopic, request.topics.emplace());
  } else {
    CheckNamedTopics(check);
  }
  // No topic is left, and version 0 has no way to ask for none.
  if (means_all()) check.Amend([](MetadataResponse& response) { response.topics.clear(); });
  if (request.include_topic_authorized_operations) LimitTopicOperations(check);
  LimitClusterOperations(check, MetadataNeeds::kOperations);
}

void ApplyRule(Check<DescribeTopicPartitionsRequest>& check) {
  DescribeTopicPartitionsRequest& request = check.request();
  const Right& right = DescribeTopicPartitionsNeeds::kTopic;
  const bool all = request.topics.empty();
  if (request.cursor && (request.cursor->partition_index < 0 || !(all || NamesCursor(request))))
    return check.Refuse(KafkaError::kInvalidRequest);
  if (all) NameShownTopics(check.access(), right, request.topics);
  std::erase_if(request.topics, [&](const auto& topic) {
    return request.cursor && topic.name < request.cursor->topic_name;
  });
  if (!all) {
    const auto name_of = [](const auto& topic) { return topic.name; };
    DropRepeats(request.topics, name_of);
    check.DemandOfEach(right, &DescribeTopicPartitionsRequest::topics,
                       &DescribeTopicPartitionsResponse::topics, name_of);
  }
  if (request.topics.empty()) return check.AnswerWith({});  // the handler would read it as all
  if (request.cursor && !NamesCursor(request)) request.cursor.reset();
  LimitTopicOperations(check);
}

void ApplyRule(Check<kafka::DescribeClusterRequest>& check) {
  if (check.request().connections_from >= 0)
    check.Demand(DescribeClusterNeeds::kConnections, metadata::kClusterResource.name);
  if (check.is_answered()) return;
  LimitClusterOperations(check, DescribeClusterNeeds::kOperations);
}

}  // namespace kronika::broker::rights
