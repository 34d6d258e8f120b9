// RefusedBatches: the batches that idempotent producers were recently told to send again.
//
// The batches in flight behind one find a gap in the sequence. OUT_OF_ORDER_SEQUENCE_NUMBER
// would make librdkafka take a new epoch for all partitions, and send under it what other leaders
// may have stored already. After a timeout it is even fatal there. So they get the error of the
// batch before them.
//
// On the broker's loop.
// 1. A batch that comes again without the one before it is told of its gap.
// 2. Refusals may be noted in any order: a gap waits for a quorum, while other errors do not.
// 3. At least the last kKept refusals are known, and at most twice as many.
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
  Uuid topic;
  std::int32_t partition = 0;
  std::int32_t records = 0;  // as its header says; true if the partition takes it
  std::size_t bytes = 0;
  std::int64_t producer_id = -1;
  std::int32_t first_sequence = -1;
  std::int16_t producer_epoch = -1;
};

class RefusedBatches {
 public:
  // Five batches in flight to each of 10,000 partitions. Twice as many take 10 MB.
  static constexpr std::size_t kKept = 50'000;

  // Notes that `batch` was refused with `error`, and gives the error to answer with.
  KafkaError Note(const SentBatch& batch, KafkaError error);

 private:
  // Topic, partition, producer id, epoch, and the sequence that follows the refused batch.
  using Key = std::tuple<Uuid, std::int32_t, std::int64_t, std::int16_t, std::int64_t>;
  std::optional<KafkaError> Take(const Key& key);

  std::map<Key, KafkaError> newer_;
  std::map<Key, KafkaError> older_;
};

}  // namespace kronika::broker
