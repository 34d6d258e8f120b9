// ShareGroupHeartbeat (key 76), version 1: a member of a share group joins, stays or leaves, and
// learns its partitions (KIP-932). The coordinator judges the fields.
#include "proto/kafka/share_group_heartbeat.h"

#include <algorithm>

#include "base/text/utf8.h"
#include "broker/kafka/api/group_answer.h"
#include "broker/kafka/api/serve.h"

namespace kronika::broker {
namespace {

using kafka::ShareGroupHeartbeatRequest;
using kafka::ShareGroupHeartbeatResponse;

// These names go to other clients later, so they have to be text.
bool NamesAreText(const ShareGroupHeartbeatRequest& request) {
  const auto is_text = [](std::optional<std::string_view> name) { return !name || IsUtf8(*name); };
  const auto& topics = request.subscribed_topic_names;
  return is_text(request.group_id) && is_text(request.member_id) && is_text(request.rack_id) &&
         (!topics || std::ranges::all_of(*topics, is_text));
}

void Answer(const Services& services, const RequestContext& context,
            Allowed<ShareGroupHeartbeatRequest> request, Reply<ShareGroupHeartbeatResponse> reply) {
  if (!NamesAreText(*request)) {
    return reply(MakeErrorResponse(*request, KafkaError::kInvalidRequest,
                                   "Ids and names must be valid UTF-8."));
  }
  ShareHeartbeatCall call{.group = std::string(request->group_id),
                          .member = std::string(request->member_id),
                          .epoch = request->member_epoch,
                          .rack = Own(request->rack_id),
                          .client_id = ToUtf8(context.client_id),
                          .client_host = "/" + context.client_host};
  if (const auto& names = request->subscribed_topic_names)
    call.topics.emplace(names->begin(), names->end());
  auto done = [reply = std::move(reply)](GroupAnswer answer) mutable {
    reply(
        ToHeartbeatResponse<ShareGroupHeartbeatResponse>(Unpack<ConsumerHeartbeatAnswer>(answer)));
  };
  services.groups->CallInTime(request->group_id, std::move(call), std::move(done));
}

}  // namespace
}  // namespace kronika::broker

KRONIKA_SERVE_WITH(ShareGroupHeartbeat, &broker::Answer)
