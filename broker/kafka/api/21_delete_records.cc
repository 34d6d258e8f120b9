// DeleteRecords (key 21), versions 0-2: the start of partitions moves forward, and what lies below
// it is gone for readers at once. Its files go when nobody needs them any more.
//
// Only leaders do it. Refused: internal topics (17), and protected or only compacted ones (44).
// A link may trim a compacted mirror, whose source had another cleanup policy for a while.
#include "proto/kafka/delete_records.h"

#include "broker/kafka/api/serve.h"
#include "broker/kafka/api/time_limit.h"
#include "broker/kafka/request/partition_questions.h"
#include "metadata/configs/live_configs.h"
#include "metadata/configs/protection.h"
#include "metadata/image/mirror_lookup.h"

namespace kronika::broker {
namespace {

using kafka::DeleteRecordsRequest;
using kafka::DeleteRecordsResponse;
using AskedTrim = DeleteRecordsRequest::Partition;

// Why nothing of the topic may be deleted; kNone: it may.
KafkaError CheckTopic(const Services& services, const metadata::Image& image,
                      const metadata::Topic* topic, const metadata::Caller& caller) {
  if (!topic) return KafkaError::kUnknownTopicOrPartition;
  if (topic->internal()) return KafkaError::kInvalidTopicException;
  if (metadata::IsProtected(*topic)) return KafkaError::kPolicyViolation;
  const auto defaults =
      metadata::TopicDefaultsInForce(image, services.broker, services.topic_defaults);
  const bool by_link = metadata::IsMirroring(*topic) && caller == metadata::TheCluster();
  if (!by_link && !metadata::ResolveSettings(*topic, defaults).deletes)
    return KafkaError::kPolicyViolation;
  return KafkaError::kNone;
}

void DeleteBefore(Partition& replica, std::int64_t offset, AppendDone done) {
  replica.DeleteRecords(offset, std::move(done));
}

void Answer(const Services& services, const RequestContext& context,
            Allowed<DeleteRecordsRequest> request, Reply<DeleteRecordsResponse> reply) {
  KeepLastOfEachPartition(request->topics);
  bool has_local_write = false;
  const auto image = services.metadata->Image();
  PartitionQuestions<std::int64_t, AppendResult> questions(services.shards);
  for (const auto& asked_topic : request->topics) {
    const auto topic = image->FindTopic(asked_topic.name);
    const KafkaError refused = CheckTopic(services, *image, topic.get(), *context.caller);
    for (const AskedTrim& asked : asked_topic.partitions) {
      if (refused != KafkaError::kNone) {
        questions.Refuse(refused);
        continue;
      }
      if (HasPartition(*topic, asked.partition_index) &&
          !HasFollowers(*topic, asked.partition_index))
        has_local_write = true;
      questions.Add(topic.get(), asked.partition_index, asked.offset);
    }
  }
  auto fill = [](DeleteRecordsResponse::Partition& out, const AppendResult& result) {
    out.error_code = result.error;
    if (result.error == KafkaError::kNone) out.low_watermark = result.log_start_offset;
  };
  std::move(questions).Ask(
      WriteTimeLimit(request->timeout_ms, has_local_write), &DeleteBefore,
      ReplyWithAnswers(std::move(reply), MakeErrorResponse(*request, KafkaError::kRequestTimedOut),
                       fill));
}

}  // namespace
}  // namespace kronika::broker

KRONIKA_SERVE_WITH(DeleteRecords, &broker::Answer)
