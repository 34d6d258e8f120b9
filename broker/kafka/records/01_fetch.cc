// Fetch (key 1), versions 4-18: reads record batches, and waits for them without polling.
//
//   up to v5   KAFKA_STORAGE_ERROR is NOT_LEADER_OR_FOLLOWER
//   v7         sessions (fetch_session.h)
//   v9         the client's leader epoch is checked
//   v11        any replica that is readable answers, up to its high watermark; before, only the
//              leader. With `replica.selector.class` a leader names the replica in the client's
//              rack
//   v13        topics by id
//   v16        NOT_LEADER_OR_FOLLOWER and FENCED_LEADER_EPOCH come with the leader and its address
//              (KIP-951)
//   v18        a follower's high watermark, which is ignored (KIP-1166)
//
// read_committed ends at the last stable offset, and is told which transactions were aborted.
// On the request's loop. The waiting itself is in fetch_call.h. A replica id in the request changes
// only the right that it needs: replicas do not use this API.
#include "proto/kafka/fetch.h"

#include <memory>
#include <utility>

#include "broker/kafka/api/serve.h"
#include "broker/kafka/records/fetch_call.h"
#include "broker/kafka/records/fetch_session.h"

namespace kronika::broker {
namespace {

using kafka::FetchRequest;
using kafka::FetchResponse;

void Refuse(KafkaError error, Reply<FetchResponse>& reply) {
  FetchResponse response;
  response.error_code = error;
  reply(response);
}

// The session goes on: the request names what changed.
void AnswerNews(const RecordServices& services, const RequestContext& context,
                const FetchRequest& request, Reply<FetchResponse> reply) {
  std::shared_ptr<FetchSession>& kept = context.connection->fetch_session;
  if (!kept || kept->id() != request.session_id) {
    return Refuse(KafkaError::kFetchSessionIdNotFound, reply);
  }
  const auto session = kept;
  const KafkaError error = session->Change(request, context.version >= kFetchTopicIdsFirstVersion);
  if (error == KafkaError::kFetchSessionIdNotFound || session->empty()) kept.reset();
  if (error != KafkaError::kNone) return Refuse(error, reply);
  FetchCall::Start(services, context, request, session, std::move(reply));
}

// Epochs above 0 continue a session. The others are whole requests: -1 ends the session that is
// named, 0 wishes for a new one as well.
void Answer(const RecordServices& services, const RequestContext& context,
            Allowed<FetchRequest> request, Reply<FetchResponse> reply) {
  if (request->session_epoch > 0) return AnswerNews(services, context, *request, std::move(reply));
  std::shared_ptr<FetchSession>& kept = context.connection->fetch_session;
  if (kept && kept->id() == request->session_id) kept.reset();
  std::shared_ptr<FetchSession> session;
  if (request->session_epoch == 0) {
    session = FetchSession::Open(services.fetch_sessions, *request,
                                 context.version >= kFetchTopicIdsFirstVersion);
  }
  if (session) kept = session;
  FetchCall::Start(services, context, *request, std::move(session), std::move(reply));
}

}  // namespace
}  // namespace kronika::broker

KRONIKA_SERVE_WITH(Fetch, &broker::Answer)
