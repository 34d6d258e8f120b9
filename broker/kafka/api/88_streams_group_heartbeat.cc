// StreamsGroupHeartbeat (key 88), versions 0-1: a thread of a Kafka Streams application joins,
// stays or leaves, and learns its tasks (KIP-1071).
//
//   v1   the status MISSING_CLIENT_TAGS, and acceptable.recovery.lag
//
// The coordinator judges the fields. Internal topics that it misses are created from here, with the
// caller's rights and mutation quota (safety rule K7). The answer does not wait for them.
#include "proto/kafka/streams_group_heartbeat.h"

#include <fmt/core.h>

#include <algorithm>
#include <utility>

#include "base/text/utf8.h"
#include "broker/controller/topic_creator.h"
#include "broker/coordinator/group/reconciling_group.h"
#include "broker/coordinator/group/state/streams_messages.h"
#include "broker/kafka/api/group_answer.h"
#include "broker/kafka/api/serve.h"
#include "broker/kafka/rights/needs.h"

namespace kronika::broker {
namespace {

using TaskHeartbeat = kafka::StreamsGroupHeartbeatRequest;
using TaskHeartbeatResponse = kafka::StreamsGroupHeartbeatResponse;

constexpr std::int16_t kMissingTagsFirstVersion = 1;
// Above the largest topology with the offsets of all its tasks. It bounds the work on the loop.
constexpr std::size_t kTaskHeartbeatBytesMax = 2 << 20;
constexpr std::size_t kEndpointHostBytesMax = 255;  // as in DNS; every member is sent every host
// Bounds the rights checks of one heartbeat. The group cannot run while any topic is missing.
constexpr int kHindrancesMax = 100;

// These go to other clients later, so they have to be text. Topic names are checked as such.
bool HasOnlyText(const TaskHeartbeat& request) {
  const auto is_text = [](std::optional<std::string_view> name) { return !name || IsUtf8(*name); };
  const auto has_text_id = [](const auto& each) { return IsUtf8(each.subtopology_id); };
  return is_text(request.group_id) && is_text(request.member_id) && is_text(request.instance_id) &&
         is_text(request.rack_id) && is_text(request.process_id) &&
         (!request.topology || std::ranges::all_of(request.topology->subtopologies, has_text_id));
}

// What the coordinator's call cannot express. Empty if there is nothing.
std::string FaultOfRequest(const TaskHeartbeat& request) {
  if (request.user_endpoint && request.user_endpoint->host.size() > kEndpointHostBytesMax) {
    return fmt::format("The host of application.server can't have more than {} bytes.",
                       kEndpointHostBytesMax);
  }
  if (!HasOnlyText(request)) return "Ids must be valid UTF-8.";
  if (request.active_tasks.has_value() != request.standby_tasks.has_value() ||
      request.active_tasks.has_value() != request.warmup_tasks.has_value())
    return "If one task-type is non-null, all must be non-null.";
  const auto has_pattern = [](const auto& each) { return !each.source_topic_regex.empty(); };
  if (request.topology && std::ranges::any_of(request.topology->subtopologies, has_pattern))
    return "Regular expressions for source topics are not supported yet. Name the topics, or use "
           "group.protocol=classic.";
  return {};
}

// They only guide the assignor, so those beyond the most tasks of a group are dropped.
std::shared_ptr<const TaskOffsets> ReadTaskOffsets(
    const std::optional<std::vector<TaskHeartbeat::TaskOffset>>& offsets) {
  if (!offsets) return nullptr;
  auto out = std::make_shared<TaskOffsets>();
  for (const auto& each : *offsets) {
    if (std::ssize(*out) == kTasksMax) break;
    out->emplace(std::pair(TaskSetOf(each.subtopology_id), each.partition), each.offset);
  }
  return out;
}

ConsumerHeartbeatCall ToStreamsCall(const RequestContext& context, const TaskHeartbeat& request) {
  StreamsHeartbeat streams{
      .process = Own(request.process_id),
      .state = {ReadTaskOffsets(request.task_offsets), ReadTaskOffsets(request.task_end_offsets)},
      .endpoints_epoch = request.endpoint_information_epoch,
      .shutdown = request.shutdown_application,
      .knows_missing_tags = context.version >= kMissingTagsFirstVersion};
  if (request.topology) streams.topology = ReadTopology(*request.topology);
  if (const auto& endpoint = request.user_endpoint)
    streams.endpoint = UserEndpoint{ToUtf8(endpoint->host), endpoint->port};
  if (request.client_tags) streams.tags = ReadTextPairs(*request.client_tags);
  ConsumerHeartbeatCall out{
      .group = std::string(request.group_id),
      .member = std::string(request.member_id),
      .epoch = request.member_epoch,
      .instance = Own(request.instance_id),
      .rack = Own(request.rack_id),
      .client_id = ToUtf8(context.client_id),
      .client_host = "/" + context.client_host,
      .caller = *context.caller,
      .streams = std::make_shared<const StreamsHeartbeat>(std::move(streams))};
  if (request.rebalance_timeout_ms != -1) out.rebalance_timeout_ms = request.rebalance_timeout_ms;
  if (!request.active_tasks) return out;
  Assignment& owned = out.owned.emplace();
  ReadTasks(*request.active_tasks, TaskRole::kActive, owned);
  ReadTasks(*request.standby_tasks, TaskRole::kStandby, owned);
  ReadTasks(*request.warmup_tasks, TaskRole::kWarmup, owned);
  return out;
}

void WriteEndpoints(const QueryEndpoints& endpoints,
                    std::vector<TaskHeartbeatResponse::EndpointToPartitions>& out) {
  for (const auto& member : endpoints.members) {
    auto& to = out.emplace_back();
    to.user_endpoint = {member.endpoint.host, member.endpoint.port};
    for (const auto& [topic, numbers] : member.active)
      to.active_partitions.push_back({topic, numbers});
    for (const auto& [topic, numbers] : member.standby)
      to.standby_partitions.push_back({topic, numbers});
  }
}

// `hindrance` says why missing internal topics are not being created.
TaskHeartbeatResponse ToStreamsResponse(ConsumerHeartbeatAnswer answer,
                                        std::string_view hindrance = {}) {
  TaskHeartbeatResponse out;
  out.error_code = answer.error;
  if (!answer.text.empty()) out.error_message = std::move(answer.text);
  out.member_id = std::move(answer.member);
  out.member_epoch = answer.epoch;
  out.heartbeat_interval_ms = answer.interval_ms;
  auto& statuses = out.status.emplace();
  if (!answer.streams) return out;
  const StreamsAnswer& streams = *answer.streams;
  out.task_offset_interval_ms = streams.task_offset_interval_ms;
  out.acceptable_recovery_lag = streams.acceptable_recovery_lag;
  for (const auto& [code, detail] : streams.statuses) {
    statuses.push_back({std::to_underlying(code), detail});
    if (code == StreamsStatus::Code::kMissingInternalTopics && !hindrance.empty())
      statuses.back().status_detail += fmt::format("; {}", hindrance);
  }
  if (const auto& tasks = answer.assignment) {
    WriteTasks(*streams.topology, *tasks, TaskRole::kActive, out.active_tasks.emplace());
    WriteTasks(*streams.topology, *tasks, TaskRole::kStandby, out.standby_tasks.emplace());
    out.warmup_tasks.emplace();
  }
  out.endpoint_information_epoch = streams.endpoints_epoch;
  if (streams.endpoints)
    WriteEndpoints(*streams.endpoints, out.partitions_by_user_endpoint.emplace());
  return out;
}

TaskHeartbeatResponse RefuseLargeHeartbeat() {
  return ToStreamsResponse(RefuseHeartbeat(
      KafkaError::kInvalidRequest,
      "A heartbeat can't be larger than {} bytes. Split the application.", kTaskHeartbeatBytesMax));
}

// What is kept of a request to create topics in its caller's name.
struct InternalTopicsCreation {
  TopicCreator& creator;
  rights::Access access;
  std::shared_ptr<const metadata::Caller> caller;
  MutationQuota quota;

  // Returns why one of them is not being created; empty if all are, or will be soon.
  std::string Start(const std::vector<InternalTopic>& topics) {
    std::string hindrance;
    std::vector<metadata::TopicRequest> specs;
    int hindered = 0;
    for (const InternalTopic& topic : topics) {
      // Half of the room is left to automatic creation and the coordinators' own topics.
      if (creator.room() <= specs.size() + TopicCreator::kPendingMax / 2) break;
      if (!creator.WouldStart(topic.name)) continue;
      if (!access.Allows(rights::StreamsGroupHeartbeatNeeds::kInternalTopic, topic.name)) {
        hindrance = fmt::format("the client is not authorized to CREATE topic {}.", topic.name);
      } else if (const auto refusal = creator.RecentRefusal(topic.name); !refusal.empty()) {
        hindrance = fmt::format("the creation of {} failed: {}", topic.name, refusal);
      } else if (!quota.TakeNew(topic.partitions)) {
        hindrance = kMutationQuotaExceeded;
      } else {
        specs.push_back(
            {.name = topic.name,
             .partitions = topic.partitions,
             .replication_factor = topic.replication_factor == 0 ? -1 : topic.replication_factor,
             .configs = {topic.configs.begin(), topic.configs.end()}});
        continue;
      }
      if (++hindered == kHindrancesMax) break;
    }
    if (specs.empty()) return hindrance;
    creator.WantAll(std::move(specs), *caller,
                    [taken = quota](const auto& results) mutable { taken.Settle(results); });
    return hindrance;
  }
};

void Answer(const Services& services, const RequestContext& context, Allowed<TaskHeartbeat> request,
            Reply<TaskHeartbeatResponse> reply) {
  if (const std::string fault = FaultOfRequest(*request); !fault.empty())
    return reply(ToStreamsResponse(RefuseHeartbeat(KafkaError::kInvalidRequest, "{}", fault)));
  InternalTopicsCreation creation{*services.creator,
                                  rights::Access(services, context, TaskHeartbeat::kApiKey),
                                  context.caller, MutationQuotaOf(services, context, *request)};
  services.groups->CallInTime(
      request->group_id, ToStreamsCall(context, *request),
      [creation = std::move(creation), reply = std::move(reply)](GroupAnswer&& given) mutable {
        auto answer = Unpack<ConsumerHeartbeatAnswer>(given);
        const bool misses = answer.streams && answer.streams->missing_topics;
        const std::string hindrance = misses ? creation.Start(*answer.streams->missing_topics) : "";
        reply(ToStreamsResponse(std::move(answer), hindrance));
      });
}

}  // namespace
}  // namespace kronika::broker

// The size is checked before the gate, whose work grows with the topology too.
kronika::Status kronika::kafka::Handler<kronika::broker::TaskHeartbeat>::Serve(
    const broker::Services& services, const broker::RequestContext& context, Slice body,
    broker::ReplyPath& path) {
  if (body.size() <= broker::kTaskHeartbeatBytesMax)
    return broker::ServeDecoded<broker::TaskHeartbeat>(services, context, std::move(body), path,
                                                       &broker::Answer);
  broker::Reply<broker::TaskHeartbeatResponse>(std::move(path))(broker::RefuseLargeHeartbeat());
  return {};
}
