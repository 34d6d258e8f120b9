// Requests about consumer groups; see consumer_groups.h.
#include "client/consumer_groups.h"

#include <fmt/format.h>

#include <algorithm>
#include <span>

#include "client/assignors.h"
#include "client/share_groups.h"
#include "client/streams_groups.h"
#include "proto/kafka/consumer_group_describe.h"
#include "proto/kafka/consumer_protocol_assignment.h"
#include "proto/kafka/delete_groups.h"
#include "proto/kafka/describe_groups.h"
#include "proto/kafka/list_groups.h"
#include "proto/kafka/offset_commit.h"
#include "proto/kafka/offset_delete.h"
#include "proto/kafka/offset_fetch.h"

namespace kronika::client {
namespace {

using kafka::KafkaError;

// OffsetCommit and OffsetFetch 10 have topic ids in place of names.
constexpr kafka::VersionRange kOffsetsWithTopicNames{0, 9};
// A request's offsets become one batch of __consumer_offsets, which takes 1 MiB by default.
constexpr std::size_t kOffsetsRequestBytes = 256 << 10;
// What a record of that batch has beside its texts.
constexpr std::size_t kOffsetRecordBytes = 64;

GroupMemberInfo MemberOf(const kafka::DescribeGroupsResponse::Member& from, bool consumers) {
  GroupMemberInfo member{
      .member_id = from.member_id, .client_id = from.client_id, .host = from.client_host};
  if (from.group_instance_id) member.instance_id = std::string(*from.group_instance_id);
  // Of another protocol type than "consumer" nobody but its members can read the assignment.
  if (consumers)
    member.assigned = DecodeAssignment(from.member_assignment).value_or(member.assigned);
  return member;
}

// The topics of `partitions`, each with its partitions; `add(topic, partition)` fills one in.
template <class Topics, class Add>
void ByTopic(std::span<const TopicPartition> partitions, Topics& topics, Add add) {
  for (const auto& each : partitions) {
    if (topics.empty() || topics.back().name != each.topic) {
      topics.emplace_back().name = each.topic;
    }
    add(topics.back(), each);
  }
}

std::vector<TopicPartition> Sorted(std::vector<TopicPartition> partitions) {
  std::ranges::sort(partitions);
  return partitions;
}

template <class Topics>
Status TakeCommitted(const Topics& topics, CommittedOffsets& out) {
  for (const auto& topic : topics) {
    for (const auto& each : topic.partitions) {
      const TopicPartition where{std::string(topic.name), each.partition_index};
      if (each.error_code != KafkaError::kNone) {
        return std::unexpected(FromKafka(each.error_code, where.Describe()));
      }
      if (each.committed_offset < 0) continue;
      out[where] = {.offset = each.committed_offset,
                    .leader_epoch = each.committed_leader_epoch,
                    .metadata = each.metadata.value_or("")};
    }
  }
  return {};
}

// Errors that speak for the whole group stand in each partition where there is no other place.
template <class Topics>
KafkaError FirstHealable(const Topics& topics) {
  for (const auto& topic : topics) {
    for (const auto& each : topic.partitions) {
      if (HealedByLookingAgain(each.error_code)) return each.error_code;
    }
  }
  return KafkaError::kNone;
}

KafkaError ErrorOf(const kafka::OffsetFetchResponse& answer) {
  if (!answer.groups.empty()) return answer.groups.front().error_code;
  if (answer.error_code != KafkaError::kNone) return answer.error_code;
  return FirstHealable(answer.topics);
}

template <class Topics>
PartitionErrors ErrorsIn(const Topics& topics) {
  PartitionErrors out;
  for (const auto& topic : topics) {
    for (const auto& each : topic.partitions) {
      if (each.error_code == KafkaError::kNone) continue;
      out[{std::string(topic.name), each.partition_index}] = each.error_code;
    }
  }
  return out;
}

// Every broker tells the groups that it coordinates.
Result<std::vector<ListedGroup>> AskForGroups(Cluster& cluster, const GroupFilter& filter) {
  KRONIKA_ASSIGN(auto info, cluster.DescribeBrokers());
  kafka::ListGroupsRequest request;
  for (const auto& state : filter.states) request.states_filter.emplace_back(state);
  for (const auto& type : filter.types) request.types_filter.emplace_back(type);
  const kafka::VersionRange wanted{static_cast<std::int16_t>(!filter.types.empty()    ? 5
                                                             : !filter.states.empty() ? 4
                                                                                      : 0),
                                   127};
  std::vector<ListedGroup> out;
  for (const auto& broker : info.brokers) {
    KRONIKA_ASSIGN(auto answer, cluster.CallAt(broker.id, request, wanted));
    if (answer.error_code != KafkaError::kNone) {
      return std::unexpected(FromKafka(answer.error_code, broker.address.Describe()));
    }
    for (const auto& each : answer.groups) {
      out.push_back({.group = each.group_id,
                     .protocol_type = each.protocol_type,
                     .state = each.group_state,
                     .type = each.group_type,
                     .coordinator = broker.id});
    }
  }
  std::ranges::sort(out, {}, &ListedGroup::group);
  return out;
}

constexpr auto kErrorOfFirstGroup = [](const auto& answer) {
  return answer.groups.empty() ? KafkaError::kNone : answer.groups.front().error_code;
};

template <class Assignment>
std::vector<TopicPartition> PartitionsOf(const Assignment& assignment) {
  std::vector<TopicPartition> out;
  for (const auto& topic : assignment.topic_partitions) {
    for (const auto partition : topic.partitions) out.push_back({topic.topic_name, partition});
  }
  return Sorted(std::move(out));
}

// `info` stays as it is unless the cluster has such a group of KIP-848.
Status DescribeAsConsumerType(Coordinator& coordinator, Moment deadline, GroupInfo& info) {
  kafka::ConsumerGroupDescribeRequest request;
  request.group_ids = {coordinator.group()};
  const auto answer = coordinator.Call(request, deadline, kErrorOfFirstGroup);
  if (!answer && answer.error().code == ErrorCode::kUnsupported) return {};
  if (!answer) return std::unexpected(answer.error());
  if (answer->groups.empty())
    return Fail(ErrorCode::kCorruption, "missing from the broker's response",
                coordinator.Describe());
  const auto& found = answer->groups.front();
  if (found.error_code == KafkaError::kGroupIdNotFound ||
      found.error_code == KafkaError::kUnsupportedVersion)
    return {};
  KRONIKA_TRY(CheckPart(found, coordinator.Describe()));
  info.state = found.group_state;
  info.protocol_type = "consumer";
  info.protocol = found.assignor_name;
  info.epoch = found.group_epoch;
  info.target_epoch = found.assignment_epoch;
  for (const auto& each : found.members) {
    info.members.push_back({.member_id = each.member_id,
                            .instance_id = each.instance_id,
                            .client_id = each.client_id,
                            .host = each.client_host,
                            .assigned = PartitionsOf(each.assignment),
                            .epoch = each.member_epoch,
                            .target = PartitionsOf(each.target_assignment)});
    if (each.member_type >= 0) info.members.back().upgraded = each.member_type == 1;
  }
  std::ranges::sort(info.members, {}, &GroupMemberInfo::member_id);
  return {};
}

// Has `send(part, deadline)` write all `partitions`, in parts that each fit into a batch. Each part
// gets as much time as is left until `deadline` now.
template <class MetadataBytes, class Send>
Result<PartitionErrors> WriteInParts(const Coordinator& coordinator,
                                     std::span<const TopicPartition> partitions, Moment deadline,
                                     MetadataBytes metadata_bytes, Send send) {
  const Milliseconds timeout = Left(deadline);
  std::size_t bytes_max = kOffsetsRequestBytes;
  PartitionErrors out;
  for (std::size_t done = 0; done < partitions.size();) {
    std::size_t count = 0;
    std::size_t bytes = 0;
    for (const TopicPartition& each : partitions.subspan(done)) {
      const std::size_t more = kOffsetRecordBytes + coordinator.group().size() + each.topic.size() +
                               metadata_bytes(each);
      if (count > 0 && bytes + more > bytes_max) break;
      bytes += more;
      ++count;
    }
    Result<PartitionErrors> refused = send(partitions.subspan(done, count), Now() + timeout);
    if (!refused) {
      if (done > out.size())
        refused.error().text += fmt::format("; {} of the {} offsets had already been changed",
                                            done - out.size(), partitions.size());
      return refused;
    }
    // The cluster's max.message.bytes is below the default.
    if (count > 1 && std::ranges::any_of(*refused, [](const auto& each) {
          return each.second == KafkaError::kInvalidCommitOffsetSize;
        })) {
      bytes_max = bytes / 2;
      continue;
    }
    out.merge(*refused);
    done += count;
  }
  return out;
}

}  // namespace

Result<std::vector<ListedGroup>> ListGroups(Cluster& cluster, const GroupFilter& filter) {
  return cluster.RetryWhileUnavailable([&] { return AskForGroups(cluster, filter); });
}

Result<GroupInfo> DescribeGroup(Coordinator& coordinator, Moment deadline) {
  kafka::DescribeGroupsRequest request;
  request.groups = {coordinator.group()};
  KRONIKA_ASSIGN(auto answer, coordinator.Call(request, deadline, kErrorOfFirstGroup));
  if (answer.groups.empty()) {
    return Fail(ErrorCode::kCorruption, "missing from the broker's response",
                coordinator.Describe());
  }
  const auto& found = answer.groups.front();
  KRONIKA_ASSIGN(auto broker, coordinator.Find(deadline));
  GroupInfo info{.group = coordinator.group(), .coordinator = broker};
  // From version 6 on a group that is no classic one is an error, before it was a state.
  if (found.error_code == KafkaError::kGroupIdNotFound ||
      (found.error_code == KafkaError::kNone && found.group_state == "Dead")) {
    info.state = "Dead";
    KRONIKA_TRY(DescribeAsConsumerType(coordinator, deadline, info));
    if (info.epoch) return info;
    KRONIKA_ASSIGN(const auto share, DescribeShareGroup(coordinator, deadline));
    if (share) return *share;
    KRONIKA_TRY(DescribeAsStreamsType(coordinator, deadline, info));
    return info;
  }
  KRONIKA_TRY(CheckPart(found, coordinator.Describe()));
  info.state = found.group_state;
  info.protocol_type = found.protocol_type;
  info.protocol = found.protocol_data;
  for (const auto& each : found.members) {
    info.members.push_back(MemberOf(each, found.protocol_type == "consumer"));
  }
  std::ranges::sort(info.members, {}, &GroupMemberInfo::member_id);
  return info;
}

Result<CommittedOffsets> FetchCommitted(Coordinator& coordinator, const OffsetQuery& query,
                                        Moment deadline) {
  // Asked in the form of every version; each writes its own.
  kafka::OffsetFetchRequest request;
  request.group_id = coordinator.group();
  request.require_stable = query.require_stable;
  auto& group = request.groups.emplace_back();
  group.group_id = coordinator.group();
  const auto sorted = Sorted(query.partitions.value_or(std::vector<TopicPartition>{}));
  request.topics.reset();
  group.topics.reset();
  if (query.partitions) {
    const auto add = [](auto& topic, const TopicPartition& each) {
      topic.partition_indexes.push_back(each.partition);
    };
    ByTopic(sorted, request.topics.emplace(), add);
    ByTopic(sorted, group.topics.emplace(), add);
  }
  KRONIKA_ASSIGN(auto answer,
                 coordinator.Call(request, deadline, &ErrorOf, kOffsetsWithTopicNames));
  if (const auto error = ErrorOf(answer); error != KafkaError::kNone) {
    return std::unexpected(FromKafka(error, coordinator.Describe()));
  }
  CommittedOffsets out;
  KRONIKA_TRY(answer.groups.empty() ? TakeCommitted(answer.topics, out)
                                    : TakeCommitted(answer.groups.front().topics, out));
  return out;
}

Result<PartitionErrors> CommitOffsets(Coordinator& coordinator, const Committer& committer,
                                      const CommittedOffsets& offsets, Moment deadline) {
  constexpr kafka::VersionRange kCommitsWithRetention{2, 4};
  constexpr std::int64_t kRetentionForEver = INT64_MAX / 2;  // brokers add their clock to it
  std::vector<TopicPartition> partitions;
  partitions.reserve(offsets.size());
  for (const auto& [where, offset] : offsets) partitions.push_back(where);
  const auto send = [&](std::span<const TopicPartition> part,
                        Moment until) -> Result<PartitionErrors> {
    kafka::OffsetCommitRequest request;
    request.group_id = coordinator.group();
    request.member_id = committer.member_id;
    request.generation_id_or_member_epoch = committer.generation;
    if (committer.instance_id) request.group_instance_id = *committer.instance_id;
    if (committer.never_expires) request.retention_time_ms = kRetentionForEver;
    ByTopic(part, request.topics, [&](auto& topic, const TopicPartition& each) {
      const CommittedOffset& offset = offsets.at(each);
      auto& partition = topic.partitions.emplace_back();
      partition.partition_index = each.partition;
      partition.committed_offset = offset.offset;
      partition.committed_leader_epoch = offset.leader_epoch;
      partition.committed_metadata = offset.metadata;
    });
    auto answer = coordinator.Call(
        request, until, [](const auto& found) { return FirstHealable(found.topics); },
        committer.never_expires ? kCommitsWithRetention : kOffsetsWithTopicNames);
    if (!answer) return std::unexpected(std::move(answer).error());
    return ErrorsIn(answer->topics);
  };
  return WriteInParts(
      coordinator, partitions, deadline,
      [&](const TopicPartition& each) { return offsets.at(each).metadata.size(); }, send);
}

Result<PartitionErrors> DeleteOffsets(Coordinator& coordinator,
                                      const std::vector<TopicPartition>& partitions,
                                      Moment deadline) {
  bool group_was_found = false;
  const auto send = [&](std::span<const TopicPartition> part,
                        Moment until) -> Result<PartitionErrors> {
    kafka::OffsetDeleteRequest request;
    request.group_id = coordinator.group();
    ByTopic(part, request.topics, [](auto& topic, const TopicPartition& each) {
      topic.partitions.emplace_back().partition_index = each.partition;
    });
    auto answer =
        coordinator.Call(request, until, [](const auto& found) { return found.error_code; });
    if (!answer) return std::unexpected(std::move(answer).error());
    const KafkaError error = answer->error_code;
    if (error == KafkaError::kInvalidCommitOffsetSize && part.size() > 1)
      return PartitionErrors{{part.front(), error}};
    // The group has ended with its last offset, in an earlier part.
    if (error == KafkaError::kGroupIdNotFound && group_was_found) return PartitionErrors();
    if (error != KafkaError::kNone)
      return std::unexpected(FromKafka(error, coordinator.Describe()));
    group_was_found = true;
    return ErrorsIn(answer->topics);
  };
  // Also without partitions the answer tells whether there is such a group.
  if (partitions.empty()) return send({}, deadline);
  return WriteInParts(
      coordinator, Sorted(partitions), deadline, [](const TopicPartition&) { return 0U; }, send);
}

Status DeleteGroup(Coordinator& coordinator, Moment deadline) {
  kafka::DeleteGroupsRequest request;
  request.groups_names = {coordinator.group()};
  auto answer = coordinator.Call(request, deadline, [](const auto& found) {
    return found.results.empty() ? KafkaError::kNone : found.results.front().error_code;
  });
  if (!answer) return std::unexpected(std::move(answer).error());
  return CheckParts(answer->results, coordinator.Describe());
}

}  // namespace kronika::client
