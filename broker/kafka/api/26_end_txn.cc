// EndTxn (key 26), versions 0-5: commits or aborts a transaction.
//
//   v2   PRODUCER_FENCED
//   v5   the second version of the protocol: the answer has the producer's next id and epoch
//
// The answer leaves when the decision is committed; the markers follow.
#include "proto/kafka/end_txn.h"

#include "broker/coordinator/transaction/transactions.h"
#include "broker/kafka/api/serve.h"

namespace kronika::broker {
namespace {

using kafka::EndTxnRequest;
using kafka::EndTxnResponse;

constexpr std::int16_t kEndFencedFirstVersion = 2;
constexpr std::int16_t kRaisesEpochFirstVersion = 5;

void Answer(const Services& services, const RequestContext& context, Allowed<EndTxnRequest> request,
            Reply<EndTxnResponse> reply) {
  const EndTransactionCall call{.producer = {request->producer_id, request->producer_epoch},
                                .commit = request->committed,
                                .second_version = context.version >= kRaisesEpochFirstVersion};
  auto answered = [version = context.version,
                   reply = std::move(reply)](const TransactionAnswer& answer) mutable {
    EndTxnResponse response;
    response.error_code = FencedAsKnown(answer.error, version, kEndFencedFirstVersion);
    response.producer_id = answer.producer.id;
    response.producer_epoch = answer.producer.epoch;
    reply(response);
  };
  services.transactions->Call(request->transactional_id, call, std::move(answered));
}

}  // namespace
}  // namespace kronika::broker

KRONIKA_SERVE_WITH(EndTxn, &broker::Answer)
