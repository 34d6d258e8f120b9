// The rules of the APIs that a share group's coordinator answers (KIP-932).
//
// The broker's loop. Source: Kafka's KafkaApis.
#include <algorithm>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <utility>

#include "broker/kafka/request/lookup.h"
#include "broker/kafka/rights/needs.h"
#include "proto/kafka/describe_share_group_offsets.h"
#include "proto/kafka/share_group_describe.h"
#include "proto/kafka/share_group_heartbeat.h"

namespace kronika::broker::rights {
namespace {

using kafka::DescribeShareGroupOffsetsRequest;
using kafka::DescribeShareGroupOffsetsResponse;
using kafka::ShareGroupDescribeRequest;
using kafka::ShareGroupDescribeResponse;
using SharedTopicPart = DescribeShareGroupOffsetsResponse::Topic;

void AmendShareGroup(const Access& access, ShareGroupDescribeResponse::Group& group) {
  std::set<std::string_view> topics;
  for (const auto& member : group.members) {
    for (const auto& topic : member.assignment.topic_partitions) topics.insert(topic.topic_name);
  }
  const auto allowed = [&](std::string_view topic) {
    return access.Allows(ShareGroupDescribeNeeds::kTopic, topic);
  };
  if (std::ranges::all_of(topics, allowed)) {
    return access.KeepAllowed(group.authorized_operations,
                              {metadata::ResourceType::kGroup, group.group_id});
  }
  group = {.error_code = KafkaError::kTopicAuthorizationFailed,
           .error_message =
               "the group subscribes to a topic that the client is not authorized to describe",
           .group_id = group.group_id};
}

std::optional<SharedTopicPart> RefusalOfSharedTopic(
    const Access& access, const DescribeShareGroupOffsetsRequest::Topic& topic) {
  if (access.Allows(DescribeShareGroupOffsetsNeeds::kTopic, topic.topic_name)) return std::nullopt;
  constexpr KafkaError kDenied = KafkaError::kTopicAuthorizationFailed;
  SharedTopicPart out{.topic_name = std::string(topic.topic_name)};
  for (const std::int32_t number : topic.partitions) {
    out.partitions.push_back(
        {.partition_index = number, .start_offset = -1, .leader_epoch = -1, .error_code = kDenied});
  }
  return out;
}

}  // namespace

void ApplyRule(Check<kafka::ShareGroupHeartbeatRequest>& check) {
  const auto& request = check.request();
  check.Demand(ShareGroupHeartbeatNeeds::kGroup, request.group_id);
  if (!request.subscribed_topic_names) return;
  for (const std::string_view topic : *request.subscribed_topic_names)
    check.Demand(ShareGroupHeartbeatNeeds::kTopic, topic);
}

void ApplyRule(Check<ShareGroupDescribeRequest>& check) {
  DropRepeats(check.request().group_ids, std::identity());
  check.DemandOfEach(ShareGroupDescribeNeeds::kGroup, &ShareGroupDescribeRequest::group_ids,
                     &ShareGroupDescribeResponse::groups, std::identity());
  check.Amend([access = check.access()](ShareGroupDescribeResponse& response) {
    for (auto& group : response.groups) AmendShareGroup(access, group);
  });
}

// Only the answer tells which topics a request for all of a group's offsets is about.
void ApplyRule(Check<DescribeShareGroupOffsetsRequest>& check) {
  const auto name_of = [](const auto& group) { return group.group_id; };
  DropRepeats(check.request().groups, name_of);
  check.DemandOfEach(DescribeShareGroupOffsetsNeeds::kGroup,
                     &DescribeShareGroupOffsetsRequest::groups,
                     &DescribeShareGroupOffsetsResponse::groups, name_of);
  std::map<std::string, RefusedParts<SharedTopicPart>> refused;
  for (auto& group : check.request().groups) {
    if (!group.topics) continue;
    refused[std::string(group.group_id)].TakeOut(*group.topics, [&](const auto& topic) {
      return RefusalOfSharedTopic(check.access(), topic);
    });
  }
  check.Amend([access = check.access(), refused = std::move(refused)](auto& response) mutable {
    for (auto& group : response.groups) {
      std::erase_if(group.topics, [&](const SharedTopicPart& topic) {
        return !access.Shows(DescribeShareGroupOffsetsNeeds::kTopic, topic.topic_name);
      });
      if (group.error_code == KafkaError::kNone) refused[group.group_id].PutBack(group.topics);
    }
  });
}

}  // namespace kronika::broker::rights
