// OfferStep: a step (copy_steps.h) that offers the batches of a shard's copies to their partitions,
// until it has done enough for one turn of that shard's loop. The other copies are left unchanged.
#pragma once

#include <cstddef>

#include "broker/mirror/copy_steps.h"
#include "broker/mirror/shard/partition_copy.h"

namespace kronika::broker {

class OfferStep {
 public:
  static constexpr std::size_t kOffersMax = 64;

  void operator()(PartitionCopy& copy, CopyOutput& output) {
    if (offers_ >= kOffersMax || batches_ >= kBatchesMax || bytes_ >= kBytesMax) return;
    const PartitionCopy::Taken taken = copy.Offer();
    output.taken = taken;
    ++offers_;
    batches_ += taken.batches;
    bytes_ += taken.bytes;
  }

 private:
  static constexpr std::size_t kBatchesMax = 512;
  static constexpr std::size_t kBytesMax = 1 << 20;

  std::size_t offers_ = 0;
  std::size_t batches_ = 0;
  std::size_t bytes_ = 0;
};

}  // namespace kronika::broker
