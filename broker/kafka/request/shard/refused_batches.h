// RefusedBatches: the batches that idempotent producers were recently told to send again.
//
// The batches in flight behind one find a gap in the sequence. OUT_OF_ORDER_SEQUENCE_NUMBER
// would make librdkafka take a new epoch for all partitions, and send under it what other leaders
// may have stored already. After a timeout it is even fatal there. So they get the error of the
// batch before them. A partition that does not know the producer sees no gap, and asks here.
//
// Each shard has one, on its loop.
// 1. A batch that comes again without the one before it is told of its gap.
// 2. Refusals may be noted in any order: a gap waits for a quorum, while other errors do not.
// 3. A gap uses up only the refusal of a batch that arrived before it. So an attempt that the
//    client has abandoned takes nothing from a retry that arrived after it.
// 4. At least the last kKept refusals are known, and at most twice as many.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <tuple>
#include <utility>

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
  std::uint64_t arrival = 0;  // from RefusedBatches::NextArrival
};

class RefusedBatches {
 public:
  // Five batches in flight to each of 10,000 partitions. Twice as many take 10 MB.
  static constexpr std::size_t kKept = 50'000;

  // Numbers the batches in the order in which they reach this shard.
  std::uint64_t NextArrival() { return ++arrivals_; }

  // Notes that `batch` was refused with `error`, and gives the error to answer with.
  KafkaError Note(const SentBatch& batch, KafkaError error);
  // Whether Note would give a gap at `batch` the error of the batch before it.
  bool FollowsRefusal(const SentBatch& batch) const;

 private:
  // Topic hash, partition, producer id, epoch, and the sequence that follows the refused batch.
  using Key = std::tuple<std::size_t, std::int32_t, std::int64_t, std::int16_t, std::int64_t>;
  struct Refusal {
    KafkaError error;
    std::uint64_t arrival;
  };
  static Key KeyAt(const SentBatch& batch, std::int64_t sequence);
  std::optional<KafkaError> Take(const Key& key, std::uint64_t gap_arrival);
  void Remember(const Key& key, Refusal refusal);

  // A key is in at most one of the two.
  std::map<Key, Refusal> newer_;
  std::map<Key, Refusal> older_;
  std::uint64_t arrivals_ = 0;
};

}  // namespace kronika::broker
