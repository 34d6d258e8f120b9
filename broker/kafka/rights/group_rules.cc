// The rules of the APIs that find, list and describe groups and their offsets.
//
// The broker's loop. Source: Kafka's KafkaApis.
#include <functional>
#include <map>
#include <string>

#include "broker/kafka/request/lookup.h"
#include "broker/kafka/rights/needs.h"
#include "proto/kafka/describe_groups.h"
#include "proto/kafka/find_coordinator.h"
#include "proto/kafka/list_groups.h"
#include "proto/kafka/offset_commit.h"
#include "proto/kafka/offset_fetch.h"

namespace kronika::broker::rights {
namespace {

using kafka::OffsetFetchRequest;
using kafka::OffsetFetchResponse;

constexpr std::int8_t kTransactionKey = 1;
constexpr std::int8_t kShareKey = 2;
constexpr std::int16_t kShareKeyFirstVersion = 6;    // of FindCoordinator
constexpr std::int16_t kManyKeysFirstVersion = 4;    // of FindCoordinator
constexpr std::int16_t kTopErrorFirstVersion = 2;    // of OffsetFetch
constexpr std::int16_t kManyGroupsFirstVersion = 8;  // of OffsetFetch
constexpr std::int16_t kTopicIdsFirstVersion = 10;   // of OffsetFetch and OffsetCommit

template <class Answer, class Asked>
RefusedParts<Answer> TakeOutTopics(const Check<OffsetFetchRequest>& check,
                                   std::optional<std::vector<Asked>>& asked) {
  RefusedParts<Answer> refused;
  if (!asked) return refused;
  const bool by_id = check.version() >= kTopicIdsFirstVersion;
  refused.TakeOut(*asked, [&](const Asked& topic) -> std::optional<Answer> {
    const KafkaError error = check.JudgeTopic(OffsetFetchNeeds::kTopic, topic, by_id);
    if (error == KafkaError::kNone) return std::nullopt;
    Answer out;
    out.name = topic.name;
    if constexpr (requires { out.topic_id; }) out.topic_id = topic.topic_id;
    for (const std::int32_t number : topic.partition_indexes) {
      auto& partition = out.partitions.emplace_back();
      partition.partition_index = number;
      partition.committed_offset = -1;
      partition.error_code = error;
    }
    return out;
  });
  return refused;
}

// Only the answer tells which topics a request for all of a group's offsets is about.
template <class Group, class Answer>
void AmendTopics(const Access& access, RefusedParts<Answer>& refused, Group& group) {
  std::erase_if(group.topics, [&](const Answer& topic) {
    return !access.Shows(OffsetFetchNeeds::kTopic, topic.name);
  });
  if (group.error_code == KafkaError::kNone || !group.topics.empty()) refused.PutBack(group.topics);
}

void CheckOneGroup(Check<OffsetFetchRequest>& check) {
  check.Demand(OffsetFetchNeeds::kGroup, check.request().group_id,
               check.version() >= kTopErrorFirstVersion ? Refusal::kBare : Refusal::kEchoed);
  if (check.is_answered()) return;
  auto refused = TakeOutTopics<OffsetFetchResponse::Topic>(check, check.request().topics);
  check.Amend([access = check.access(), refused = std::move(refused)](auto& response) mutable {
    AmendTopics(access, refused, response);
  });
}

void CheckManyGroups(Check<OffsetFetchRequest>& check) {
  using Answer = OffsetFetchResponse::GroupTopic;
  const auto name_of = [](const auto& group) { return group.group_id; };
  DropRepeats(check.request().groups, name_of);
  check.DemandOfEach(OffsetFetchNeeds::kGroup, &OffsetFetchRequest::groups,
                     &OffsetFetchResponse::groups, name_of);
  std::map<std::string, RefusedParts<Answer>> refused;
  for (auto& group : check.request().groups)
    refused.emplace(group.group_id, TakeOutTopics<Answer>(check, group.topics));
  check.Amend([access = check.access(), refused = std::move(refused)](auto& response) mutable {
    for (auto& group : response.groups) AmendTopics(access, refused[group.group_id], group);
  });
}

}  // namespace

void ApplyRule(Check<kafka::OffsetCommitRequest>& check) {
  const bool by_id = check.version() >= kTopicIdsFirstVersion;
  check.Demand(OffsetCommitNeeds::kGroup, check.request().group_id);
  check.RefuseEach(
      &kafka::OffsetCommitRequest::topics, &kafka::OffsetCommitResponse::topics,
      [&](const auto& topic) { return check.JudgeTopic(OffsetCommitNeeds::kTopic, topic, by_id); });
}

void ApplyRule(Check<OffsetFetchRequest>& check) {
  if (check.version() < kManyGroupsFirstVersion) return CheckOneGroup(check);
  CheckManyGroups(check);
}

void ApplyRule(Check<kafka::FindCoordinatorRequest>& check) {
  if (check.request().key_type == kShareKey) {
    if (check.version() >= kShareKeyFirstVersion) check.Demand(FindCoordinatorNeeds::kShare, {});
    return;
  }
  const Right& right = check.request().key_type == kTransactionKey
                           ? FindCoordinatorNeeds::kTransaction
                           : FindCoordinatorNeeds::kGroup;
  if (check.version() < kManyKeysFirstVersion) return check.Demand(right, check.request().key);
  check.DemandOfEach(right, &kafka::FindCoordinatorRequest::coordinator_keys,
                     &kafka::FindCoordinatorResponse::coordinators, std::identity());
}

void ApplyRule(Check<kafka::DescribeGroupsRequest>& check) {
  DropRepeats(check.request().groups, std::identity());
  check.DemandOfEach(DescribeGroupsNeeds::kGroup, &kafka::DescribeGroupsRequest::groups,
                     &kafka::DescribeGroupsResponse::groups, std::identity());
  if (!check.request().include_authorized_operations) return;
  check.Amend([access = check.access()](kafka::DescribeGroupsResponse& response) {
    for (auto& group : response.groups) {
      access.KeepAllowed(group.authorized_operations,
                         {metadata::ResourceType::kGroup, group.group_id});
    }
  });
}

void ApplyRule(Check<kafka::ListGroupsRequest>& check) {
  check.Amend([access = check.access()](kafka::ListGroupsResponse& response) {
    std::erase_if(response.groups, [&](const auto& group) {
      return !access.Shows(ListGroupsNeeds::kListed, group.group_id);
    });
  });
}

}  // namespace kronika::broker::rights
