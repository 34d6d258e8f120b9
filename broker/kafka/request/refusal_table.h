// RefusalTable: the batches that idempotent producers were recently asked to send again, each found
// by the batch that follows it. shard/refused_batches.h says what for.
//
// Pure. At least the last kKept refusals are known, and at most twice as many.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <tuple>

#include "base/ids.h"
#include "broker/model/kafka_error.h"

namespace kronika::broker {

// What is kept of a batch while its partition has it.
struct SentBatch {
  Uuid topic;                  // zero if this broker does not know it
  std::size_t topic_hash = 0;  // of the name or id in the request
  std::int32_t partition = 0;
  std::int32_t records = 0;  // as its header says; true if the partition takes it
  std::int64_t producer_id = -1;
  std::int32_t first_sequence = -1;
  std::int16_t producer_epoch = -1;
  std::uint64_t arrival = 0;         // from RefusedBatches::NextArrival
  std::uint64_t early_refusals = 0;  // EarlyRefusals::count() when its request was handled
};

class RefusalTable {
 public:
  // Five batches in flight to each of 10,000 partitions. Twice as many take 10 MB.
  static constexpr std::size_t kKept = 50'000;

  // Ignores a refusal after which the producer does not send the batch again.
  void Remember(const SentBatch& batch, KafkaError error, std::uint64_t arrival);
  bool HasPredecessorOf(const SentBatch& batch) const;
  // The error of the batch before this one. It is forgotten, unless it came after `arrival`.
  std::optional<KafkaError> TakePredecessorOf(const SentBatch& batch, std::uint64_t arrival);

 private:
  // Topic hash, partition, producer id, epoch, and the sequence that follows the refused batch.
  using Key = std::tuple<std::size_t, std::int32_t, std::int64_t, std::int16_t, std::int64_t>;
  struct Refusal {
    KafkaError error;
    std::uint64_t arrival;
  };
  static Key KeyAt(const SentBatch& batch, std::int64_t sequence);

  // A key is in at most one of the two.
  std::map<Key, Refusal> newer_;
  std::map<Key, Refusal> older_;
};

}  // namespace kronika::broker
