// ConsumerGroupHeartbeat (key 68), versions 0-1: a member joins, stays or leaves, and learns its
// partitions (KIP-848).
//
//   v0   a member may join without an id, and gets one
//   v1   the member chooses its id; subscriptions by regular expression
//
// The coordinator judges the fields.
#include "proto/kafka/consumer_group_heartbeat.h"

#include <algorithm>

#include "base/text/utf8.h"
#include "broker/kafka/api/group_answer.h"
#include "broker/kafka/api/serve.h"

namespace kronika::broker {
namespace {

using MemberHeartbeat = kafka::ConsumerGroupHeartbeatRequest;
using MemberHeartbeatResponse = kafka::ConsumerGroupHeartbeatResponse;

constexpr std::int16_t kOwnIdFirstVersion = 1;
constexpr std::int32_t kTimeoutAsBefore = -1;

// These names go to other clients later, so they have to be text.
bool NamesAreText(const MemberHeartbeat& request) {
  const auto is_text = [](std::optional<std::string_view> name) { return !name || IsUtf8(*name); };
  const auto& topics = request.subscribed_topic_names;
  return is_text(request.group_id) && is_text(request.member_id) && is_text(request.instance_id) &&
         is_text(request.rack_id) && is_text(request.subscribed_topic_regex) &&
         is_text(request.server_assignor) && (!topics || std::ranges::all_of(*topics, is_text));
}

ConsumerHeartbeatCall ToCall(const Services& services, const RequestContext& context,
                             const MemberHeartbeat& request) {
  ConsumerHeartbeatCall out{.group = std::string(request.group_id),
                            .member = std::string(request.member_id),
                            .epoch = request.member_epoch,
                            .instance = Own(request.instance_id),
                            .rack = Own(request.rack_id),
                            .pattern = Own(request.subscribed_topic_regex),
                            .assignor = Own(request.server_assignor),
                            .client_id = ToUtf8(context.client_id),
                            .client_host = "/" + context.client_host,
                            .caller = *context.caller};
  if (out.member.empty() && out.epoch == kJoinEpoch && context.version < kOwnIdFirstVersion)
    out.member = services.groups->NewMemberId(out.client_id);
  if (request.rebalance_timeout_ms != kTimeoutAsBefore)
    out.rebalance_timeout_ms = request.rebalance_timeout_ms;
  if (request.subscribed_topic_names) {
    out.topics.emplace();
    for (const auto name : *request.subscribed_topic_names) out.topics->emplace(name);
  }
  if (request.topic_partitions) {
    Assignment& owned = out.owned.emplace();
    for (const auto& topic : *request.topic_partitions) {
      for (const std::int32_t number : topic.partitions) owned[topic.topic_id].insert(number);
    }
  }
  return out;
}

void Answer(const Services& services, const RequestContext& context,
            Allowed<MemberHeartbeat> request, Reply<MemberHeartbeatResponse> reply) {
  if (!NamesAreText(*request)) {
    return reply(ToHeartbeatResponse<MemberHeartbeatResponse>(
        {.error = KafkaError::kInvalidRequest,
         .text = "Ids, names and expressions must be valid UTF-8."}));
  }
  services.groups->CallInTime(request->group_id, ToCall(services, context, *request),
                              [reply = std::move(reply)](GroupAnswer&& answer) mutable {
                                reply(ToHeartbeatResponse<MemberHeartbeatResponse>(
                                    Unpack<ConsumerHeartbeatAnswer>(answer)));
                              });
}

}  // namespace
}  // namespace kronika::broker

KRONIKA_SERVE_WITH(ConsumerGroupHeartbeat, &broker::Answer)
