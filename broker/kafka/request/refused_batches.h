// RefusedBatches: the last batch that each idempotent producer was told to send again.
//
// The batches in flight behind it find a gap in the sequence. OUT_OF_ORDER_SEQUENCE_NUMBER
// would make librdkafka take a new epoch for all partitions, and send under it what other leaders
// may have stored already. So they get the error of the batch before them.
//
// On the broker's loop.
// 1. A batch that comes again without the one before it is told of its gap.
// 2. At least the last kKept refusals are known, and at most twice as many.
#pragma once

#include <cstdint>
#include <map>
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
  static constexpr std::size_t kKept = 10'000;

  // Notes that `batch` was refused with `error`, and gives the error to answer with.
  KafkaError Note(const SentBatch& batch, KafkaError error);

 private:
  using Key = std::tuple<Uuid, std::int32_t, std::int64_t, std::int16_t>;
  struct Refused {
    std::int64_t next_sequence = 0;
    KafkaError error = KafkaError::kNone;
  };
  const Refused* Find(const Key& key) const;

  std::map<Key, Refused> newer_;
  std::map<Key, Refused> older_;
};

}  // namespace kronika::broker
