// OffsetForLeaderEpoch (key 23), versions 2-4: where the records of a leader epoch end. A consumer
// asks after a change of leaders, and finds out whether the log was cut below its position.
//
//   v3   who asks
//
// Only the leader answers. -1 and -1 say that the epoch is above all that are known.
#include "proto/kafka/offset_for_leader_epoch.h"

#include "broker/kafka/api/serve.h"
#include "broker/kafka/request/partition_questions.h"

namespace kronika::broker {
namespace {

using kafka::OffsetForLeaderEpochRequest;
using kafka::OffsetForLeaderEpochResponse;
using AskedEpoch = OffsetForLeaderEpochRequest::Partition;

constexpr Duration kLimit = std::chrono::seconds(30);

void FindEndOfEpoch(Partition& replica, const AskedEpoch& asked, OffsetDone done) {
  const KafkaError refused = CheckLeadsIn(replica, asked.current_leader_epoch);
  if (refused != KafkaError::kNone) return done({.error = refused});
  replica.FindOffset({.kind = OffsetQuery::Kind::kEndOfEpoch, .leader_epoch = asked.leader_epoch},
                     std::move(done));
}

void Answer(const Services& services, const RequestContext&,
            Allowed<OffsetForLeaderEpochRequest> request,
            Reply<OffsetForLeaderEpochResponse> reply) {
  const auto image = services.metadata->Image();
  PartitionQuestions<AskedEpoch, OffsetAnswer> questions(services.shards);
  for (const auto& asked_topic : request->topics) {
    const auto topic = image->FindTopic(asked_topic.topic);
    for (const AskedEpoch& asked : asked_topic.partitions)
      questions.Add(topic.get(), asked.partition, asked);
  }
  auto fill = [](auto& out, const OffsetAnswer& answer) {
    out.error_code = answer.error;
    out.leader_epoch = answer.leader_epoch;
    out.end_offset = answer.offset;
  };
  std::move(questions).Ask(
      kLimit, &FindEndOfEpoch,
      ReplyWithAnswers(std::move(reply), MakeErrorResponse(*request, KafkaError::kRequestTimedOut),
                       fill));
}

}  // namespace
}  // namespace kronika::broker

KRONIKA_SERVE_WITH(OffsetForLeaderEpoch, &broker::Answer)
