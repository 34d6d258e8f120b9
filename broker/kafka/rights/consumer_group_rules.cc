// The rules of the APIs of consumer groups (KIP-848). What a regular expression matches is decided
// later, by the coordinator, which gets the caller's Access for that.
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

namespace kronika::broker::rights {
namespace {

using kafka::ConsumerGroupDescribeRequest;
using kafka::ConsumerGroupDescribeResponse;
using DescribedPart = ConsumerGroupDescribeResponse::Group;

bool AllowsAssignedTopics(const Access& access, const DescribedPart& group) {
  std::set<std::string_view> topics;
  for (const auto& member : group.members) {
    for (const auto* assignment : {&member.assignment, &member.target_assignment}) {
      for (const auto& topic : assignment->topic_partitions) topics.insert(topic.topic_name);
    }
  }
  return std::ranges::all_of(topics, [&](std::string_view topic) {
    return access.Allows(ConsumerGroupDescribeNeeds::kTopic, topic);
  });
}

void AmendGroup(const Access& access, DescribedPart& group) {
  if (AllowsAssignedTopics(access, group)) {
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

}  // namespace

void ApplyRule(Check<kafka::ConsumerGroupHeartbeatRequest>& check) {
  const auto& request = check.request();
  check.Demand(ConsumerGroupHeartbeatNeeds::kGroup, request.group_id);
  if (!request.subscribed_topic_names) return;
  for (const std::string_view topic : *request.subscribed_topic_names)
    check.Demand(ConsumerGroupHeartbeatNeeds::kTopic, topic);
}

void ApplyRule(Check<ConsumerGroupDescribeRequest>& check) {
  DropRepeats(check.request().group_ids, std::identity());
  check.DemandOfEach(ConsumerGroupDescribeNeeds::kGroup, &ConsumerGroupDescribeRequest::group_ids,
                     &ConsumerGroupDescribeResponse::groups, std::identity());
  check.Amend([access = check.access()](ConsumerGroupDescribeResponse& response) {
    for (DescribedPart& group : response.groups) AmendGroup(access, group);
  });
}

}  // namespace kronika::broker::rights
