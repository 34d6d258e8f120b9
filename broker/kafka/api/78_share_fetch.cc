// ShareFetch, key 78, versions 1 and 2: a share consumer acknowledges records, and acquires more
// from the partitions of its session. Version 2 can renew locks, and hold the broker strictly to
// max_records. min_bytes and batch_size have no effect: records are locked when they are found, so
// they leave at once. See share_fetch_call.h.
#include <algorithm>
#include <utility>

#include "broker/kafka/api/serve.h"
#include "broker/kafka/api/share_fetch_call.h"

namespace kronika::broker {
namespace {

using kafka::ShareFetchRequest;

ShareError CheckShareFetch(const ShareFetchRequest& request, const ShareAcks& acks) {
  const auto has_acks = [](const auto& it) { return it.second.error || !it.second.acks.empty(); };
  if (request.share_session_epoch == kOpenShareSession && std::ranges::any_of(acks, has_acks))
    return {KafkaError::kInvalidRequest,
            "a request that opens a share session cannot contain acknowledgements"};
  if (request.is_renew_ack && (request.max_records != 0 || request.max_bytes != 0 ||
                               request.min_bytes != 0 || request.max_wait_ms != 0))
    return {KafkaError::kInvalidRequest,
            "a ShareFetch request that renews locks must not also fetch records"};
  if (request.share_acquire_mode != 0 && request.share_acquire_mode != kRecordLimitMode)
    return {KafkaError::kInvalidRequest, "unknown share_acquire_mode in the ShareFetch request"};
  return {};
}

// False: there is no room. Partitions that do not exist take none: they get their error once.
bool UpdatePartitions(const Services& services, ShareSession& session,
                      const ShareFetchRequest& request, const ShareAcks& named) {
  ShareSessions& sessions = *services.share_sessions;
  const metadata::ImagePtr image = services.metadata->Image();
  const bool taken = std::ranges::all_of(named, [&](const auto& it) {
    return ErrorIfUnknown(*image, it.first) != KafkaError::kNone || sessions.Add(session, it.first);
  });
  for (const auto& topic : request.forgotten_topics_data) {
    for (const std::int32_t number : topic.partitions)
      sessions.Forget(session, {topic.topic_id, number});
  }
  return taken;
}

void AnswerShareFetch(const Services& services, const RequestContext& context,
                      Allowed<ShareFetchRequest> request, Reply<kafka::ShareFetchResponse> reply) {
  const auto refuse = [&](ShareError error) {
    reply(MakeErrorResponse(*request, error.code, error.text));
  };
  ShareAcks acks = AcksOf(*request);
  if (const ShareError wrong = CheckShareFetch(*request, acks)) return refuse(wrong);
  const std::int32_t epoch = request->share_session_epoch;
  const auto session =
      EnterSession(services, context, {request->group_id, request->member_id, epoch});
  if (!session) return refuse(session.error());
  ShareSessions& sessions = *services.share_sessions;
  if (epoch != kCloseShareSession && !UpdatePartitions(services, **session, *request, acks)) {
    sessions.Close((*session)->key);
    return refuse(
        {KafkaError::kShareSessionLimitReached,
         "this broker has reached its limit of 1,000,000 partitions across all share sessions"});
  }
  std::make_shared<ShareFetchCall>(services, context, *request, *session, std::move(reply))
      ->Start(std::move(acks));
  if (epoch == kCloseShareSession) sessions.Close((*session)->key);
}

}  // namespace
}  // namespace kronika::broker

KRONIKA_SERVE_WITH(ShareFetch, &broker::AnswerShareFetch)
