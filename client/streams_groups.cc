// See streams_groups.h.
#include "client/streams_groups.h"

#include <fmt/core.h>

#include <algorithm>

#include "proto/kafka/streams_group_describe.h"

namespace kronika::client {
namespace {

using DescribedStreams = kafka::StreamsGroupDescribeResponse;
using StreamsTasks = std::vector<DescribedStreams::TaskIds>;
// By subtopology: the topics that it reads, each with its number of partitions.
using StreamsInputs = std::map<std::string, std::vector<std::pair<std::string, std::size_t>>>;

// A subtopology has a task for each partition of its largest input, and only the cluster knows
// which others have fewer. A topic that does not exist has none.
StreamsInputs InputsOf(Cluster& cluster, const DescribedStreams::Group& group) {
  StreamsInputs out;
  if (group.members.empty() || !group.topology || !group.topology->subtopologies) return out;
  std::vector<std::string> merged;  // inputs of subtopologies that have several
  for (const auto& each : *group.topology->subtopologies) {
    auto& inputs = out[each.subtopology_id];
    for (const auto& name : each.source_topics) inputs.emplace_back(name, SIZE_MAX);
    for (const auto& topic : each.repartition_source_topics)
      inputs.emplace_back(topic.name, SIZE_MAX);
    if (inputs.size() < 2) continue;
    for (const auto& [name, count] : inputs) merged.push_back(name);
  }
  if (merged.empty()) return out;
  const auto described = cluster.Describe(merged);
  if (!described) return out;
  std::map<std::string, std::size_t> counts;
  for (const auto& topic : described->topics) counts[topic.name] = topic.partitions.size();
  for (auto& [id, inputs] : out) {
    for (auto& [name, count] : inputs) {
      if (counts.contains(name)) count = counts.at(name);
    }
  }
  return out;
}

std::vector<TopicPartition> PartitionsOfTasks(const StreamsTasks& tasks,
                                              const StreamsInputs& inputs) {
  std::vector<TopicPartition> out;
  for (const auto& each : tasks) {
    const auto found = inputs.find(each.subtopology_id);
    if (found == inputs.end()) continue;
    for (const auto& [topic, count] : found->second) {
      for (const std::int32_t number : each.partitions) {
        if (static_cast<std::size_t>(number) < count) out.push_back({topic, number});
      }
    }
  }
  std::ranges::sort(out);
  return out;
}

// As Kafka Streams names them in its logs and state directories.
std::vector<std::string> NamesOfTasks(const StreamsTasks& tasks) {
  std::vector<std::string> out;
  for (const auto& each : tasks) {
    for (const std::int32_t number : each.partitions)
      out.push_back(fmt::format("{}_{}", each.subtopology_id, number));
  }
  return out;
}

GroupMemberInfo StreamsMemberOf(const DescribedStreams::Member& from, const StreamsInputs& inputs) {
  const auto& endpoint = from.user_endpoint;
  return {.member_id = from.member_id,
          .instance_id = from.instance_id,
          .client_id = from.client_id,
          .host = from.client_host,
          .assigned = PartitionsOfTasks(from.assignment.active_tasks, inputs),
          .epoch = from.member_epoch,
          .target = PartitionsOfTasks(from.target_assignment.active_tasks, inputs),
          .process = from.process_id,
          .endpoint = endpoint ? fmt::format("{}:{}", endpoint->host, endpoint->port) : "",
          .active_tasks = NamesOfTasks(from.assignment.active_tasks),
          .standby_tasks = NamesOfTasks(from.assignment.standby_tasks)};
}

}  // namespace

Status DescribeAsStreamsType(Coordinator& coordinator, Moment deadline, GroupInfo& info) {
  using kafka::KafkaError;
  kafka::StreamsGroupDescribeRequest request;
  request.group_ids = {coordinator.group()};
  const auto answer = coordinator.Call(request, deadline, [](const DescribedStreams& each) {
    return each.groups.empty() ? KafkaError::kNone : each.groups.front().error_code;
  });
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
  info.not_ready_reason = found.not_ready_reason;
  info.protocol_type = "streams";
  info.protocol = found.assignor_name.value_or("");
  info.epoch = found.group_epoch;
  info.target_epoch = found.assignment_epoch;
  const StreamsInputs inputs = InputsOf(coordinator.cluster(), found);
  for (const auto& each : found.members) info.members.push_back(StreamsMemberOf(each, inputs));
  std::ranges::sort(info.members, {}, &GroupMemberInfo::member_id);
  return {};
}

}  // namespace kronika::client
