// WriteTxnMarkers (key 27), versions 1-2: an operator ends a transaction in single partitions, as
// `kafka-transactions.sh abort` does. Its coordinator is not asked.
//
//   v2   a marker says which version of the protocol it follows
//
// Coordinators send their markers by calls between brokers (transaction/marker_calls.h).
#include "proto/kafka/write_txn_markers.h"

#include <algorithm>

#include "broker/kafka/api/serve.h"
#include "broker/kafka/request/partition_questions.h"

namespace kronika::broker {
namespace {

using kafka::WriteTxnMarkersRequest;
using kafka::WriteTxnMarkersResponse;

constexpr Duration kMarkersTimeout = std::chrono::seconds(30);
constexpr std::int8_t kSecondVersion = 2;

// A mistyped epoch would fence the producer's real coordinator, whose transactions then never end.
void AppendWithoutRaisedEpoch(Partition& replica, TransactionMarker marker, AppendDone done) {
  std::int32_t known = 0;
  for (const ActiveProducer& producer : replica.Producers()) {
    if (producer.id == marker.producer_id) known = std::max(known, producer.coordinator_epoch);
  }
  marker.coordinator_epoch = std::min(marker.coordinator_epoch, known);
  replica.AppendMarker(marker, std::move(done));
}

void Answer(const Services& services, const RequestContext&,
            Allowed<WriteTxnMarkersRequest> request, Reply<WriteTxnMarkersResponse> reply) {
  const auto image = services.metadata->Image();
  PartitionQuestions<TransactionMarker, AppendResult> questions(services.shards);
  for (const auto& asked : request->markers) {
    const TransactionMarker marker{.producer_id = asked.producer_id,
                                   .producer_epoch = asked.producer_epoch,
                                   .coordinator_epoch = asked.coordinator_epoch,
                                   .commit = asked.transaction_result,
                                   .second_version = asked.transaction_version >= kSecondVersion};
    for (const auto& asked_topic : asked.topics) {
      const auto topic = image->FindTopic(asked_topic.name);
      for (const std::int32_t number : asked_topic.partition_indexes)
        questions.Add(topic.get(), number, marker);
    }
  }
  auto respond = [reply = std::move(reply),
                  response = MakeErrorResponse(*request, KafkaError::kRequestTimedOut)](
                     const std::vector<AppendResult>& results) mutable {
    auto result = results.begin();
    for (auto& marker : response.markers) {
      for (auto& topic : marker.topics) {
        for (auto& partition : topic.partitions) partition.error_code = (result++)->error;
      }
    }
    reply(response);
  };
  std::move(questions).Ask(kMarkersTimeout, &AppendWithoutRaisedEpoch, std::move(respond));
}

}  // namespace
}  // namespace kronika::broker

KRONIKA_SERVE_WITH(WriteTxnMarkers, &broker::Answer)
