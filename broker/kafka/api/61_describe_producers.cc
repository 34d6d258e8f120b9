// DescribeProducers (key 61), version 0: the idempotent producers that this broker's replicas
// remember. Tools ask the leader, or the broker that they are told to.
//
// An answer is full at kProducersMax producers. A partition is described whole or not at all: those
// after the one that fills the answer are INVALID_REQUEST, with a text that says what to do.
// Source: Kafka protocol guide; KIP-664.
#include "proto/kafka/describe_producers.h"

#include <set>
#include <string>
#include <variant>
#include <vector>

#include "broker/controller/topic_creator.h"
#include "broker/kafka/api/serve.h"
#include "broker/kafka/request/partition_questions.h"

namespace kronika::broker {
namespace {

using kafka::DescribeProducersRequest;
using kafka::DescribeProducersResponse;

constexpr std::size_t kProducersMax = 500'000;  // 37 bytes each

struct ProducersOfReplica {
  KafkaError error = KafkaError::kNone;
  std::vector<ActiveProducer> producers = {};
};

// `copied`: the producers that this shard has given so far. If they fill the response, the rest
// will be refused, and need not be copied.
ProducersOfReplica CopyProducers(const Partition& replica, std::size_t& copied) {
  if (!replica.Status().readable) return {.error = KafkaError::kNotLeaderOrFollower};
  if (copied >= kProducersMax) return {};
  ProducersOfReplica out{.producers = replica.Producers()};
  copied += out.producers.size();
  return out;
}

// `told`: the producers that the answer has so far.
void Describe(const ProducersOfReplica& replica, std::size_t told,
              DescribeProducersResponse::Partition& out) {
  out.error_code = replica.error;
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
  for (const ActiveProducer& known : replica.producers) {
    auto& producer = out.active_producers.emplace_back();
    producer.producer_id = known.id;
    producer.producer_epoch = known.epoch;
    producer.last_sequence = known.last_sequence;
    producer.last_timestamp = known.last_timestamp_ms;
    producer.coordinator_epoch = known.coordinator_epoch;
    producer.current_txn_start_offset = known.transaction_first_offset;
  }
}

void Answer(const Services& services, const RequestContext&,
            Allowed<DescribeProducersRequest> request, Reply<DescribeProducersResponse> reply) {
  DropRepeats(request->topics, [](const auto& topic) { return topic.name; });
  DescribeProducersResponse response;
  const auto image = services.metadata->Image();
  PartitionQuestions<std::monostate, ProducersOfReplica> questions(services.shards);
  for (const auto& asked : request->topics) {
    auto& listed = response.topics.emplace_back();
    listed.name = asked.name;
    const auto topic = image->FindTopic(asked.name);
    for (const std::int32_t partition :
         std::set(asked.partition_indexes.begin(), asked.partition_indexes.end())) {
      listed.partitions.push_back({.partition_index = partition});
      if (IsValidTopicName(asked.name)) {
        questions.Add(topic.get(), partition);
      } else {
        questions.Refuse(KafkaError::kInvalidTopicException);
      }
    }
  }
  auto copy = [copied = std::size_t{0}](const Partition& replica, std::monostate) mutable {
    return CopyProducers(replica, copied);
  };
  auto fill = [told = std::size_t{0}](auto& out, const ProducersOfReplica& replica) mutable {
    Describe(replica, told, out);
    told += out.active_producers.size();
  };
  std::move(questions).Ask(copy, ReplyWithAnswers(std::move(reply), std::move(response), fill));
}

}  // namespace
}  // namespace kronika::broker

KRONIKA_SERVE_WITH(DescribeProducers, &broker::Answer)
