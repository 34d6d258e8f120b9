// The rules of the APIs of consumer groups (KIP-848) and streams groups (KIP-1071). What a regular
// expression matches, and whether a member may see the topology that its group has stored, is
// decided later by the coordinator, which gets the caller for that.
//
// The broker's loop. Source: Kafka's KafkaApis.
#include <algorithm>
#include <functional>
#include <set>
#include <utility>

#include "broker/kafka/request/lookup.h"
#include "broker/kafka/rights/needs.h"
#include "proto/kafka/consumer_group_describe.h"
#include "proto/kafka/consumer_group_heartbeat.h"
#include "proto/kafka/streams_group_describe.h"
#include "proto/kafka/streams_group_heartbeat.h"

namespace kronika::broker::rights {
namespace {

using NamedTopics = std::set<std::string_view>;

NamedTopics TopicsOfSubtopologies(const auto& subtopologies) {
  NamedTopics out;
  for (const auto& each : subtopologies) {
    out.insert(each.source_topics.begin(), each.source_topics.end());
    out.insert(each.repartition_sink_topics.begin(), each.repartition_sink_topics.end());
    for (const auto& topic : each.repartition_source_topics) out.insert(topic.name);
    for (const auto& topic : each.state_changelog_topics) out.insert(topic.name);
  }
  return out;
}

NamedTopics TopicsShownBy(const kafka::StreamsGroupDescribeResponse::Group& group) {
  if (!group.topology || !group.topology->subtopologies) return {};
  return TopicsOfSubtopologies(*group.topology->subtopologies);
}

NamedTopics TopicsShownBy(const kafka::ConsumerGroupDescribeResponse::Group& group) {
  NamedTopics out;
  for (const auto& member : group.members) {
    for (const auto* assignment : {&member.assignment, &member.target_assignment}) {
      for (const auto& topic : assignment->topic_partitions) out.insert(topic.topic_name);
    }
  }
  return out;
}

template <class DescribedPart>
void AmendGroup(const Access& access, const Right& on_topic, DescribedPart& group) {
  const auto allowed = [&](std::string_view topic) { return access.Allows(on_topic, topic); };
  if (std::ranges::all_of(TopicsShownBy(group), allowed)) {
    return access.KeepAllowed(group.authorized_operations,
                              {metadata::ResourceType::kGroup, group.group_id});
  }
  DescribedPart refused;
  refused.group_id = std::move(group.group_id);
  refused.error_code = KafkaError::kTopicAuthorizationFailed;
  refused.error_message =
      "the group subscribes to a topic that the client is not authorized to describe";
  group = std::move(refused);
}

template <class Needs, class Request>
void ApplyDescribeRule(Check<Request>& check) {
  using Response = typename Request::Response;
  DropRepeats(check.request().group_ids, std::identity());
  check.DemandOfEach(Needs::kGroup, &Request::group_ids, &Response::groups, std::identity());
  check.Amend([access = check.access()](Response& response) {
    for (auto& group : response.groups) AmendGroup(access, Needs::kTopic, group);
  });
}

}  // namespace

void ApplyRule(Check<kafka::ConsumerGroupHeartbeatRequest>& check) {
  const auto& request = check.request();
  check.Demand(ConsumerGroupHeartbeatNeeds::kGroup, request.group_id);
  if (!request.subscribed_topic_names) return;
  for (const std::string_view topic : *request.subscribed_topic_names)
    check.Demand(ConsumerGroupHeartbeatNeeds::kTopic, topic);
}

void ApplyRule(Check<kafka::ConsumerGroupDescribeRequest>& check) {
  ApplyDescribeRule<ConsumerGroupDescribeNeeds>(check);
}

void ApplyRule(Check<kafka::StreamsGroupHeartbeatRequest>& check) {
  const auto& request = check.request();
  check.Demand(StreamsGroupHeartbeatNeeds::kGroup, request.group_id);
  if (check.is_answered() || !request.topology || !check.access().is_checked()) return;
  for (const std::string_view topic : TopicsOfSubtopologies(request.topology->subtopologies))
    check.Demand(StreamsGroupHeartbeatNeeds::kTopic, topic);
}

void ApplyRule(Check<kafka::StreamsGroupDescribeRequest>& check) {
  ApplyDescribeRule<StreamsGroupDescribeNeeds>(check);
}

}  // namespace kronika::broker::rights
