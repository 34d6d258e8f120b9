// OffsetForLeaderEpoch (key 23), versions 2-4: where the records of a leader epoch end. A consumer
// asks after a change of leaders, and finds out whether the log was cut below its position.
//
//   v3   who asks
//
// Only the leader answers. -1 and -1 say that the epoch is above all that are known.
#include "proto/kafka/offset_for_leader_epoch.h"

#include "broker/kafka/api/gathered_answer.h"
#include "broker/kafka/api/serve.h"
#include "broker/kafka/request/lookup.h"

namespace kronika::broker {
namespace {

using kafka::OffsetForLeaderEpochRequest;
using kafka::OffsetForLeaderEpochResponse;
using AskedEpoch = OffsetForLeaderEpochRequest::Partition;

constexpr Duration kLimit = std::chrono::seconds(30);

void Ask(const Services& services, const metadata::Topic* topic, const AskedEpoch& asked,
         OffsetDone done) {
  const FoundReplica replica =
      topic ? FindLeader(services, *topic, asked.partition, asked.current_leader_epoch)
            : FoundReplica{.error = KafkaError::kUnknownTopicOrPartition};
  if (replica.error != KafkaError::kNone) return done({.error = replica.error});
  replica.partition->FindOffset(
      {.kind = OffsetQuery::Kind::kEndOfEpoch, .leader_epoch = asked.leader_epoch},
      std::move(done));
}

void Answer(const Services& services, const RequestContext&,
            Allowed<OffsetForLeaderEpochRequest> request,
            Reply<OffsetForLeaderEpochResponse> reply) {
  const auto image = services.metadata->Image();
  const auto gathered =
      Gather(std::move(reply), MakeErrorResponse(*request, KafkaError::kRequestTimedOut));
  for (std::size_t t = 0; t < request->topics.size(); ++t) {
    const auto topic = image->FindTopic(request->topics[t].topic);
    for (std::size_t p = 0; p < request->topics[t].partitions.size(); ++p) {
      Ask(services, topic.get(), request->topics[t].partitions[p],
          gathered->Expect([t, p](auto& response, const OffsetAnswer& answer) {
            auto& out = response.topics[t].partitions[p];
            out.error_code = answer.error;
            out.leader_epoch = answer.leader_epoch;
            out.end_offset = answer.offset;
          }));
    }
  }
  gathered->SendWithin(*services.loop, kLimit);
}

}  // namespace
}  // namespace kronika::broker

KRONIKA_SERVE_WITH(OffsetForLeaderEpoch, &broker::Answer)
