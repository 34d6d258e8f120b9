// AddOffsetsToTxn (key 25), versions 0-4: a client of the first version of the protocol adds a
// group's partition of __consumer_offsets to its transaction.
//
//   v2   PRODUCER_FENCED
//
// A transaction knows topics by id, so the client has to ask again if that topic is not made yet.
#include "proto/kafka/add_offsets_to_txn.h"

#include "broker/controller/topic_creator.h"
#include "broker/coordinator/transaction/transactions.h"
#include "broker/kafka/api/serve.h"
#include "broker/model/java_hash.h"

namespace kronika::broker {
namespace {

using kafka::AddOffsetsToTxnRequest;
using kafka::AddOffsetsToTxnResponse;

constexpr std::int16_t kAddOffsetsFencedFirstVersion = 2;

void Answer(const Services& services, const RequestContext& context,
            Allowed<AddOffsetsToTxnRequest> request, Reply<AddOffsetsToTxnResponse> reply) {
  const auto image = services.metadata->Image();
  const auto topic = image->FindTopic(kOffsetsTopic);
  if (!topic || topic->partitions.empty()) {
    services.creator->Want(kOffsetsTopic, image->ExpectedBrokers().size(), metadata::TheCluster());
    return reply(MakeErrorResponse(*request, KafkaError::kCoordinatorLoadInProgress));
  }
  const std::int32_t partition =
      PartitionOfText(request->group_id, static_cast<std::int32_t>(topic->partitions.size()));
  PartitionsCall call{.producer = {request->producer_id, request->producer_epoch}};
  call.partitions.Add({topic->id, partition}, topic->name, topic->created_at);
  auto answered = [version = context.version,
                   reply = std::move(reply)](const TransactionAnswer& answer) mutable {
    AddOffsetsToTxnResponse response;
    response.error_code = FencedAsKnown(answer.error, version, kAddOffsetsFencedFirstVersion);
    reply(response);
  };
  services.transactions->Call(request->transactional_id, std::move(call), std::move(answered));
}

}  // namespace
}  // namespace kronika::broker

KRONIKA_SERVE_WITH(AddOffsetsToTxn, &broker::Answer)
