// DescribeProducers (key 61), version 0: the idempotent producers that this broker's replicas
// remember. Tools ask the leader, or the broker that they are told to.
//
// An answer is full at kProducersMax producers. A partition is described whole or not at all: those
// after the one that fills the answer are INVALID_REQUEST, with a text that says what to do.
// Source: Kafka protocol guide; KIP-664.
#include "proto/kafka/describe_producers.h"

#include <set>
#include <string>

#include "broker/controller/topic_creator.h"
#include "broker/kafka/api/serve.h"
#include "broker/kafka/request/lookup.h"

namespace kronika::broker {
namespace {

using kafka::DescribeProducersRequest;
using kafka::DescribeProducersResponse;

constexpr std::size_t kProducersMax = 500'000;  // 37 bytes each

// `told`: the producers that the answer has so far.
void Describe(const FoundReplica& replica, std::size_t told,
              DescribeProducersResponse::Partition& out) {
  out.error_code = replica.error;
  if (replica.partition != nullptr && !replica.partition->Status().readable)
    out.error_code = KafkaError::kNotLeaderOrFollower;
  if (out.error_code != KafkaError::kNone) {
    out.error_message = kafka::Text(out.error_code);
    return;
  }
  if (told >= kProducersMax) {
    out.error_code = KafkaError::kInvalidRequest;
    out.error_message = "the response reached its limit of " + std::to_string(kProducersMax) +
                        " producers: request fewer partitions at a time";
    return;
  }
  for (const ActiveProducer& known : replica.partition->Producers()) {
    auto& producer = out.active_producers.emplace_back();
    producer.producer_id = known.id;
    producer.producer_epoch = known.epoch;
    producer.last_sequence = known.last_sequence;
    producer.last_timestamp = known.last_timestamp_ms;
    producer.coordinator_epoch = known.coordinator_epoch;
    producer.current_txn_start_offset = known.transaction_first_offset;
  }
}

FoundReplica Find(const Services& services, const metadata::Image& image, std::string_view name,
                  std::int32_t partition) {
  if (!IsValidTopicName(name)) return {.error = KafkaError::kInvalidTopicException};
  const auto topic = image.FindTopic(name);
  if (!topic) return {.error = KafkaError::kUnknownTopicOrPartition};
  return FindReplica(services, *topic, partition);
}

void Answer(const Services& services, const RequestContext&,
            Allowed<DescribeProducersRequest> request, Reply<DescribeProducersResponse> reply) {
  DropRepeats(request->topics, [](const auto& topic) { return topic.name; });
  DescribeProducersResponse response;
  const auto image = services.metadata->Image();
  std::size_t told = 0;
  for (const auto& asked : request->topics) {
    auto& topic = response.topics.emplace_back();
    topic.name = asked.name;
    for (const std::int32_t partition :
         std::set(asked.partition_indexes.begin(), asked.partition_indexes.end())) {
      auto& out = topic.partitions.emplace_back();
      out.partition_index = partition;
      Describe(Find(services, *image, asked.name, partition), told, out);
      told += out.active_producers.size();
    }
  }
  reply(response);
}

}  // namespace
}  // namespace kronika::broker

KRONIKA_SERVE_WITH(DescribeProducers, &broker::Answer)
