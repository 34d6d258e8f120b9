// AddPartitionsToTxn (key 24), versions 0-3: a client of the first version of the protocol names
// partitions before it writes to them.
//
//   v2   PRODUCER_FENCED
//
// All are added or none: beside one that is refused the others get OPERATION_NOT_ATTEMPTED.
#include "proto/kafka/add_partitions_to_txn.h"

#include "broker/coordinator/transaction/transactions.h"
#include "broker/kafka/api/serve.h"
#include "broker/kafka/request/lookup.h"

namespace kronika::broker {
namespace {

using kafka::AddPartitionsToTxnRequest;
using kafka::AddPartitionsToTxnResponse;

constexpr std::int16_t kAddPartitionsFencedFirstVersion = 2;

KafkaError CheckPartition(const metadata::Topic* topic, std::int32_t partition) {
  if (topic && topic->internal()) return KafkaError::kTopicAuthorizationFailed;
  return topic && HasPartition(*topic, partition) ? KafkaError::kNone
                                                  : KafkaError::kUnknownTopicOrPartition;
}

void Answer(const Services& services, const RequestContext& context,
            Allowed<AddPartitionsToTxnRequest> request, Reply<AddPartitionsToTxnResponse> reply) {
  const auto image = services.metadata->Image();
  auto response = MakeErrorResponse(*request, KafkaError::kOperationNotAttempted);
  PartitionsCall call{.producer = {request->producer_id, request->producer_epoch}};
  bool refused = false;
  for (auto& named : response.results_by_topic) {
    const auto topic = image->FindTopic(named.name);
    for (auto& partition : named.results_by_partition) {
      const KafkaError error = CheckPartition(topic.get(), partition.partition_index);
      if (error == KafkaError::kNone) {
        call.partitions.Add({topic->id, partition.partition_index}, topic->name, topic->created_at);
      } else {
        partition.partition_error_code = error;
        refused = true;
      }
    }
  }
  if (refused) return reply(response);
  auto answered = [version = context.version, response = std::move(response),
                   reply = std::move(reply)](const TransactionAnswer& answer) mutable {
    for (auto& topic : response.results_by_topic) {
      for (auto& partition : topic.results_by_partition)
        partition.partition_error_code =
            FencedAsKnown(answer.error, version, kAddPartitionsFencedFirstVersion);
    }
    reply(response);
  };
  services.transactions->Call(request->transactional_id, std::move(call), std::move(answered));
}

}  // namespace
}  // namespace kronika::broker

KRONIKA_SERVE_WITH(AddPartitionsToTxn, &broker::Answer)
