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
// 4. What was refused before it reached the shard counts, too (early_refusals.h).
#pragma once

#include <cstdint>
#include <memory>
#include <utility>

#include "broker/kafka/request/early_refusals.h"

namespace kronika::broker {

class RefusedBatches {
 public:
  explicit RefusedBatches(std::shared_ptr<EarlyRefusals> early) : early_(std::move(early)) {}

  // Numbers the batches in the order in which they reach this shard.
  std::uint64_t NextArrival() { return ++arrivals_; }

  // Notes that `batch` was refused with `error`, and gives the error to answer with.
  KafkaError Note(const SentBatch& batch, KafkaError error);
  // Whether Note would give a gap at `batch` the error of the batch before it.
  bool FollowsRefusal(const SentBatch& batch) const;

 private:
  const std::shared_ptr<EarlyRefusals> early_;
  RefusalTable own_;
  std::uint64_t arrivals_ = 0;
};

}  // namespace kronika::broker
