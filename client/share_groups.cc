// See share_groups.h.
#include "client/share_groups.h"

#include <algorithm>

#include "proto/kafka/alter_share_group_offsets.h"
#include "proto/kafka/delete_share_group_offsets.h"
#include "proto/kafka/describe_share_group_offsets.h"
#include "proto/kafka/share_group_describe.h"

namespace kronika::client {
namespace {

using kafka::KafkaError;

std::string AsShareGroup(const Coordinator& coordinator) {
  return NameOfGroup(GroupKind::kShare, coordinator.group());
}

// Of a request about one group: an answer that has this group.
template <class Request>
Result<typename Request::Response> AskAboutGroup(Coordinator& coordinator, const Request& request,
                                                 Moment deadline) {
  auto answer = coordinator.Call(request, deadline, [](const auto& told) {
    return told.groups.empty() ? KafkaError::kNone : told.groups.front().error_code;
  });
  if (!answer || !answer->groups.empty()) return answer;
  return Fail(ErrorCode::kCorruption, "missing from the broker's response",
              AsShareGroup(coordinator));
}

// Of a request that changes a group: an answer without an error of the whole.
template <class Request>
Result<typename Request::Response> AskForChange(Coordinator& coordinator, const Request& request,
                                                Moment deadline) {
  auto answer =
      coordinator.Call(request, deadline, [](const auto& told) { return told.error_code; });
  if (answer) KRONIKA_TRY(CheckPart(*answer, AsShareGroup(coordinator)));
  return answer;
}

GroupMemberInfo ShareMemberOf(const kafka::ShareGroupDescribeResponse::Member& from) {
  GroupMemberInfo out{.member_id = from.member_id,
                      .client_id = from.client_id,
                      .host = from.client_host,
                      .epoch = from.member_epoch};
  for (const auto& topic : from.assignment.topic_partitions) {
    for (const auto partition : topic.partitions)
      out.assigned.push_back({topic.topic_name, partition});
  }
  std::ranges::sort(out.assigned);
  return out;
}

Result<CommittedOffsets> FetchStartOffsets(Coordinator& coordinator, Moment deadline,
                                           const IsNeeded& is_needed) {
  for (;;) {
    KRONIKA_ASSIGN(const auto positions, DescribeShareOffsets(coordinator, deadline));
    CommittedOffsets out;
    std::optional<Error> silent;
    for (const auto& [where, position] : positions) {
      const bool is_deleted = position.error == KafkaError::kUnknownTopicOrPartition;
      if (position.error == KafkaError::kNone) {
        out[where] = {.offset = position.start_offset};
      } else if (!is_deleted && (!is_needed || is_needed(where))) {
        silent = FromKafka(position.error, AsShareGroup(coordinator) + ", " + where.Describe());
      }
    }
    if (!silent) return out;
    if (!kafka::IsRetriable(KafkaErrorOf(*silent)) || Left(deadline) == Milliseconds(0))
      return std::unexpected(*silent);
    coordinator.cluster().PauseAfter(*silent);
  }
}

Result<PartitionErrors> AlterShareOffsets(Coordinator& coordinator, const CommittedOffsets& offsets,
                                          Moment deadline) {
  kafka::AlterShareGroupOffsetsRequest request;
  request.group_id = coordinator.group();
  for (const auto& [where, start] : offsets) {
    if (request.topics.empty() || request.topics.back().topic_name != where.topic)
      request.topics.emplace_back().topic_name = where.topic;
    request.topics.back().partitions.push_back(
        {.partition_index = where.partition, .start_offset = start.offset});
  }
  KRONIKA_ASSIGN(const auto answer, AskForChange(coordinator, request, deadline));
  PartitionErrors out;
  for (const auto& topic : answer.responses) {
    for (const auto& each : topic.partitions) {
      if (each.error_code != KafkaError::kNone)
        out[{topic.topic_name, each.partition_index}] = each.error_code;
    }
  }
  return out;
}

}  // namespace

Result<std::optional<GroupInfo>> DescribeShareGroup(Coordinator& coordinator, Moment deadline) {
  kafka::ShareGroupDescribeRequest request;
  request.group_ids = {coordinator.group()};
  const auto answer = AskAboutGroup(coordinator, request, deadline);
  if (!answer && answer.error().code == ErrorCode::kUnsupported) return std::nullopt;
  if (!answer) return std::unexpected(answer.error());
  const auto& found = answer->groups.front();
  if (found.error_code == KafkaError::kGroupIdNotFound ||
      found.error_code == KafkaError::kUnsupportedVersion)
    return std::nullopt;
  KRONIKA_TRY(CheckPart(found, "group " + coordinator.group()));
  KRONIKA_ASSIGN(const auto broker, coordinator.Find(deadline));
  GroupInfo info{.group = coordinator.group(),
                 .state = found.group_state,
                 .protocol_type = std::string(NameOf(GroupKind::kShare)),
                 .protocol = found.assignor_name,
                 .coordinator = broker,
                 .epoch = found.group_epoch,
                 .target_epoch = found.assignment_epoch,
                 .kind = GroupKind::kShare};
  for (const auto& each : found.members) info.members.push_back(ShareMemberOf(each));
  std::ranges::sort(info.members, {}, &GroupMemberInfo::member_id);
  return info;
}

Result<SharePositions> DescribeShareOffsets(Coordinator& coordinator, Moment deadline,
                                            LagDetail detail) {
  kafka::DescribeShareGroupOffsetsRequest request;
  request.groups.emplace_back().group_id = coordinator.group();
  request.groups.back().topics.reset();
  request.include_lag_parts = detail == LagDetail::kParts;
  KRONIKA_ASSIGN(const auto answer, AskAboutGroup(coordinator, request, deadline));
  const auto& found = answer.groups.front();
  SharePositions out;
  if (found.error_code == KafkaError::kGroupIdNotFound) return out;
  KRONIKA_TRY(CheckPart(found, AsShareGroup(coordinator)));
  for (const auto& topic : found.topics) {
    for (const auto& each : topic.partitions) {
      SharePosition& position = out[{topic.topic_name, each.partition_index}];
      position.error = each.error_code;
      if (each.error_code != KafkaError::kNone || each.start_offset < 0) continue;
      position = {each.start_offset, each.lag, each.leader_epoch};
      if (each.locked < 0) continue;
      const std::int64_t available = each.lag - each.locked - each.delayed - each.dead_letters_due;
      position.parts = {std::max<std::int64_t>(available, 0), each.locked, each.delayed,
                        each.dead_letters_due};
      if (each.oldest_age_ms >= 0) position.parts.oldest_age_ms = each.oldest_age_ms;
    }
  }
  return out;
}

Result<std::map<std::string, Error>> DeleteShareOffsets(Coordinator& coordinator,
                                                        const std::set<std::string>& topics,
                                                        Moment deadline) {
  kafka::DeleteShareGroupOffsetsRequest request;
  request.group_id = coordinator.group();
  for (const std::string& topic : topics) request.topics.emplace_back().topic_name = topic;
  KRONIKA_ASSIGN(const auto answer, AskForChange(coordinator, request, deadline));
  std::map<std::string, Error> out;
  for (const auto& each : answer.responses) {
    const std::string topic = each.topic_name;
    if (const Status done = CheckPart(each, "topic " + topic); !done)
      out.emplace(topic, done.error());
  }
  return out;
}

Result<CommittedOffsets> FetchGroupOffsets(Coordinator& coordinator, GroupKind kind,
                                           Moment deadline, const IsNeeded& is_needed) {
  return kind == GroupKind::kShare ? FetchStartOffsets(coordinator, deadline, is_needed)
                                   : FetchCommitted(coordinator, {}, deadline);
}

Result<PartitionErrors> SetGroupOffsets(Coordinator& coordinator, GroupKind kind,
                                        const CommittedOffsets& offsets, Moment deadline) {
  return kind == GroupKind::kShare ? AlterShareOffsets(coordinator, offsets, deadline)
                                   : CommitOffsets(coordinator, {}, offsets, deadline);
}

}  // namespace kronika::client
