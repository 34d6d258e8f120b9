// ShareAcknowledge, key 79, versions 1 and 2: a share consumer acknowledges records, or closes its
// session. Version 2 can renew locks. See share_call.h.
#include <utility>

#include "broker/kafka/api/serve.h"
#include "broker/kafka/api/share_call.h"
#include "proto/kafka/share_acknowledge.h"

namespace kronika::broker {
namespace {

using kafka::ShareAcknowledgeRequest;
using kafka::ShareAcknowledgeResponse;

void AnswerShareAcknowledge(const Services& services, const RequestContext& context,
                            Allowed<ShareAcknowledgeRequest> request,
                            Reply<ShareAcknowledgeResponse> reply) {
  const std::int32_t epoch = request->share_session_epoch;
  if (epoch == kOpenShareSession) {
    return reply(
        MakeErrorResponse(*request, KafkaError::kInvalidShareSessionEpoch,
                          "ShareAcknowledge cannot open a share session: send ShareFetch first"));
  }
  const auto session =
      EnterSession(services, context, {request->group_id, request->member_id, epoch});
  if (!session)
    return reply(MakeErrorResponse(*request, session.error().code, session.error().text));
  const ShareSessionKey& key = (*session)->key;
  auto answer = [&services, context, lock_ms = LockDurationMs(services, key.group),
                 holder = std::weak_ptr(*session),
                 reply = std::move(reply)](const ShareAcks& outcomes) mutable {
    ShareAcknowledgeResponse response;
    response.acquisition_lock_timeout_ms = lock_ms;
    for (const auto& [id, partition] : outcomes) {
      auto& out = AddSharePartition(response, id);
      out.error_code = partition.error.code;
      out.error_message = TextOf(partition.error);
      if (out.error_code == KafkaError::kNotLeaderOrFollower)
        AddShareLeaderHint(services, context, id, response);
    }
    ExtendLocksByPause(services, context, holder);
    reply(response);
  };
  Acknowledge(services, context, **session, AcksOf(*request), std::move(answer));
  if (epoch == kCloseShareSession) services.share_sessions->Close(key);
}

}  // namespace
}  // namespace kronika::broker

KRONIKA_SERVE_WITH(ShareAcknowledge, &broker::AnswerShareAcknowledge)
