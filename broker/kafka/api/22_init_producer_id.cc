// InitProducerId (key 22), versions 0-5: an id and an epoch for a producer.
//
//   v3   a producer may say which id and epoch it had; without a transactional id it gets a fresh
//        one all the same
//   v4   PRODUCER_FENCED
//
// With a transactional id it fences that id's earlier producer, and is answered when that one's
// open transaction has its markers.
#include "proto/kafka/init_producer_id.h"

#include "base/text/utf8.h"
#include "broker/coordinator/transaction/transactions.h"
#include "broker/kafka/api/serve.h"

namespace kronika::broker {
namespace {

using kafka::InitProducerIdRequest;
using kafka::InitProducerIdResponse;

constexpr std::int16_t kInitFencedFirstVersion = 4;

InitProducerIdResponse ToResponse(KafkaError error, ProducerAndEpoch producer = {}) {
  InitProducerIdResponse response;
  response.error_code = error;
  response.producer_id = producer.id;
  response.producer_epoch = producer.epoch;
  return response;
}

KafkaError CheckTransactional(const Services& services, const InitProducerIdRequest& request) {
  const bool half_named = (request.producer_id == -1) != (request.producer_epoch == -1);
  if (half_named || request.transactional_id->empty() || !IsUtf8(*request.transactional_id))
    return KafkaError::kInvalidRequest;
  if (request.transaction_timeout_ms <= 0 ||
      (!request.mirrored &&
       request.transaction_timeout_ms > services.settings.transaction_timeout_max_ms))
    return KafkaError::kInvalidTransactionTimeout;
  return KafkaError::kNone;
}

KafkaError CheckAdoption(const RequestContext& context, const InitProducerIdRequest& request) {
  if (*context.caller != metadata::TheCluster()) return KafkaError::kClusterAuthorizationFailed;
  const StoredTransaction given{.state = TransactionState{request.mirrored_state}};
  const bool valid = request.transactional_id && request.producer_id >= 0 &&
                     request.producer_epoch >= 0 && given.state >= TransactionState::kEmpty &&
                     given.state <= TransactionState::kCompleteAbort && !given.decided();
  return valid ? KafkaError::kNone : KafkaError::kInvalidRequest;
}

void Answer(const Services& services, const RequestContext& context,
            Allowed<InitProducerIdRequest> request, Reply<InitProducerIdResponse> reply) {
  if (request->mirrored) {
    const KafkaError error = CheckAdoption(context, *request);
    if (error != KafkaError::kNone) return reply(ToResponse(error));
  }
  if (!request->transactional_id) {
    return services.admin->AllocateProducerId(
        [reply = std::move(reply)](ProducerIdentity given) mutable {
          reply(ToResponse(given.error, {given.id, given.epoch}));
        });
  }
  if (const KafkaError error = CheckTransactional(services, *request); error != KafkaError::kNone)
    return reply(ToResponse(error));
  InitProducerCall call{.timeout_ms = request->transaction_timeout_ms};
  if (request->producer_id != -1) call.was = {request->producer_id, request->producer_epoch};
  if (request->mirrored) call.mirrored = TransactionState{request->mirrored_state};
  services.transactions->Call(
      *request->transactional_id, call,
      [version = context.version,
       reply = std::move(reply)](const TransactionAnswer& answer) mutable {
        reply(ToResponse(FencedAsKnown(answer.error, version, kInitFencedFirstVersion),
                         answer.producer));
      });
}

}  // namespace
}  // namespace kronika::broker

KRONIKA_SERVE_WITH(InitProducerId, &broker::Answer)
