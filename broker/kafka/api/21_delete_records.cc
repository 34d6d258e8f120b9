// DeleteRecords (key 21), versions 0-2: the start of partitions moves forward, and what lies below
// it is gone for readers at once. Its files go when nobody needs them any more.
//
// Only leaders do it. Refused: internal topics (17), and topics that are compacted alone (44).
#include "proto/kafka/delete_records.h"

#include "broker/kafka/api/gathered_answer.h"
#include "broker/kafka/api/serve.h"
#include "broker/kafka/api/time_limit.h"
#include "broker/kafka/request/lookup.h"
#include "metadata/configs/live_configs.h"
#include "metadata/image/format_version.h"

namespace kronika::broker {
namespace {

using kafka::DeleteRecordsRequest;
using kafka::DeleteRecordsResponse;
using AskedTrim = DeleteRecordsRequest::Partition;

// Why nothing of the topic may be deleted; kNone: it may.
KafkaError CheckTopic(const Services& services, const metadata::Image& image,
                      const metadata::Topic* topic) {
  if (!topic) return KafkaError::kUnknownTopicOrPartition;
  if (topic->internal()) return KafkaError::kInvalidTopicException;
  const auto defaults =
      metadata::TopicDefaultsInForce(image, services.broker, services.topic_defaults);
  if (!metadata::ResolveSettings(*topic, defaults).deletes) return KafkaError::kPolicyViolation;
  const bool known = metadata::NeedsFormatVersion(image, metadata::kVersionOfLogStarts).has_value();
  return known ? KafkaError::kNone : KafkaError::kUnsupportedVersion;
}

void Delete(const Services& services, const metadata::Topic& topic, const AskedTrim& asked,
            AppendDone done) {
  const FoundReplica replica = FindReplica(services, topic, asked.partition_index);
  if (replica.error != KafkaError::kNone) return done({.error = replica.error});
  replica.partition->DeleteRecords(asked.offset, std::move(done));
}

void Answer(const Services& services, const RequestContext&, Allowed<DeleteRecordsRequest> request,
            Reply<DeleteRecordsResponse> reply) {
  KeepLastOfEachPartition(request->topics);
  bool has_local_write = false;
  const auto image = services.metadata->Image();
  const auto gathered =
      Gather(std::move(reply), MakeErrorResponse(*request, KafkaError::kRequestTimedOut));
  for (std::size_t t = 0; t < request->topics.size(); ++t) {
    const auto topic = image->FindTopic(request->topics[t].name);
    const KafkaError refused = CheckTopic(services, *image, topic.get());
    for (std::size_t p = 0; p < request->topics[t].partitions.size(); ++p) {
      AppendDone done = gathered->Expect([t, p](auto& response, const AppendResult& result) {
        auto& out = response.topics[t].partitions[p];
        out.error_code = result.error;
        if (result.error == KafkaError::kNone) out.low_watermark = result.log_start_offset;
      });
      if (refused != KafkaError::kNone) {
        done({.error = refused});
      } else {
        const AskedTrim& asked = request->topics[t].partitions[p];
        if (HasPartition(*topic, asked.partition_index) &&
            !HasFollowers(*topic, asked.partition_index))
          has_local_write = true;
        Delete(services, *topic, asked, std::move(done));
      }
    }
  }
  gathered->SendWithin(*services.loop, WriteTimeLimit(request->timeout_ms, has_local_write));
}

}  // namespace
}  // namespace kronika::broker

KRONIKA_SERVE_WITH(DeleteRecords, &broker::Answer)
