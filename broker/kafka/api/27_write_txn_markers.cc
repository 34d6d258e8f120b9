// WriteTxnMarkers (key 27), versions 1-2: an operator ends a transaction in single partitions, as
// `kafka-transactions.sh abort` does. Its coordinator is not asked.
//
//   v2   a marker says which version of the protocol it follows
//
// Coordinators send their markers by calls between brokers (transaction/marker_calls.h).
#include "proto/kafka/write_txn_markers.h"

#include <algorithm>

#include "broker/kafka/api/gathered_answer.h"
#include "broker/kafka/api/serve.h"
#include "broker/kafka/request/lookup.h"

namespace kronika::broker {
namespace {

using kafka::WriteTxnMarkersRequest;
using kafka::WriteTxnMarkersResponse;

constexpr Duration kMarkersTimeout = std::chrono::seconds(30);
constexpr std::int8_t kSecondVersion = 2;

// A mistyped epoch would fence the producer's real coordinator, whose transactions then never end.
TransactionMarker WithoutRaisedEpoch(TransactionMarker marker, const Partition& partition) {
  std::int32_t known = 0;
  for (const ActiveProducer& producer : partition.Producers()) {
    if (producer.id == marker.producer_id) known = std::max(known, producer.coordinator_epoch);
  }
  marker.coordinator_epoch = std::min(marker.coordinator_epoch, known);
  return marker;
}

void Write(const Services& services, const WriteTxnMarkersRequest::Marker& asked, std::size_t m,
           GatheredAnswer<WriteTxnMarkersResponse>& gathered) {
  const TransactionMarker marker{.producer_id = asked.producer_id,
                                 .producer_epoch = asked.producer_epoch,
                                 .coordinator_epoch = asked.coordinator_epoch,
                                 .commit = asked.transaction_result,
                                 .second_version = asked.transaction_version >= kSecondVersion};
  for (std::size_t t = 0; t < asked.topics.size(); ++t) {
    const auto topic = services.metadata->Image()->FindTopic(asked.topics[t].name);
    const auto& numbers = asked.topics[t].partition_indexes;
    for (std::size_t p = 0; p < numbers.size(); ++p) {
      AppendDone done = gathered.Expect([m, t, p](auto& response, const AppendResult& result) {
        response.markers[m].topics[t].partitions[p].error_code = result.error;
      });
      const FoundReplica found = topic
                                     ? FindReplica(services, *topic, numbers[p])
                                     : FoundReplica{.error = KafkaError::kUnknownTopicOrPartition};
      if (found.partition) {
        found.partition->AppendMarker(WithoutRaisedEpoch(marker, *found.partition),
                                      std::move(done));
      } else {
        done({.error = found.error});
      }
    }
  }
}

void Answer(const Services& services, const RequestContext&,
            Allowed<WriteTxnMarkersRequest> request, Reply<WriteTxnMarkersResponse> reply) {
  const auto gathered =
      Gather(std::move(reply), MakeErrorResponse(*request, KafkaError::kRequestTimedOut));
  for (std::size_t m = 0; m < request->markers.size(); ++m)
    Write(services, request->markers[m], m, *gathered);
  gathered->SendWithin(*services.loop, kMarkersTimeout);
}

}  // namespace
}  // namespace kronika::broker

KRONIKA_SERVE_WITH(WriteTxnMarkers, &broker::Answer)
