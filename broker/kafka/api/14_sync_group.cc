// SyncGroup (key 14), versions 0-5: the leader hands out assignments, the others wait for theirs.
// From version 5 on the protocol is named, and has to be the group's.
#include "proto/kafka/sync_group.h"

#include "base/text/utf8.h"
#include "broker/kafka/api/group_answer.h"
#include "broker/kafka/api/serve.h"

namespace kronika::broker {
namespace {

using kafka::SyncGroupRequest;
using kafka::SyncGroupResponse;

// A protocol's type or name as JoinGroup stores it.
std::optional<std::string> AsJoined(std::optional<std::string_view> name) {
  return name ? std::optional(ToUtf8(*name)) : std::nullopt;
}

void Answer(const Services& services, const RequestContext&, Allowed<SyncGroupRequest> request,
            Reply<SyncGroupResponse> reply) {
  if (request->group_id.empty())
    return reply(MakeErrorResponse(*request, KafkaError::kInvalidGroupId));
  SyncCall call{.from = ToMember(*request, request->generation_id),
                .protocol_type = AsJoined(request->protocol_type),
                .protocol = AsJoined(request->protocol_name),
                .assignments = {}};
  for (const auto& item : request->assignments)
    call.assignments.emplace_back(item.member_id, item.assignment.text());
  services.groups->Call(request->group_id, std::move(call),
                        [reply = std::move(reply)](GroupAnswer&& answer) mutable {
                          SyncAnswer synced = Unpack<SyncAnswer>(answer);
                          SyncGroupResponse response;
                          response.error_code = synced.error;
                          if (synced.error == KafkaError::kNone) {
                            response.protocol_type = std::move(synced.protocol_type);
                            response.protocol_name = std::move(synced.protocol);
                          }
                          response.assignment = Slice::CopyOf(synced.assignment);
                          reply(response);
                        });
}

}  // namespace
}  // namespace kronika::broker

KRONIKA_SERVE_WITH(SyncGroup, &broker::Answer)
