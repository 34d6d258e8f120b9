// EarlyRefusals: the batches that were refused before they reached a shard, because their partition
// is unknown or its shard is silent.
//
// Any thread; a broker has one. An unknown partition may come to lie in any shard, and messages to
// all of them would pile up without bound. A shard reads this only for a gap or a new producer.
#pragma once

#include <atomic>
#include <cstdint>
#include <optional>

#include "base/locked.h"
#include "broker/kafka/request/refusal_table.h"

namespace kronika::broker {

class EarlyRefusals {
 public:
  std::uint64_t count() const { return count_; }

  void Note(const SentBatch& batch, KafkaError error) {
    table_.With([&](RefusalTable& table) { table.Remember(batch, error, ++count_); });
  }
  bool HasPredecessorOf(const SentBatch& batch) {
    return table_.With([&](const RefusalTable& table) { return table.HasPredecessorOf(batch); });
  }
  std::optional<KafkaError> TakePredecessorOf(const SentBatch& batch) {
    return table_.With(
        [&](RefusalTable& table) { return table.TakePredecessorOf(batch, batch.early_refusals); });
  }

 private:
  std::atomic<std::uint64_t> count_ = 0;
  Locked<RefusalTable> table_;
};

}  // namespace kronika::broker
