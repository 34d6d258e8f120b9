// See refusal_table.h.
#include "broker/kafka/request/refusal_table.h"

#include <utility>

namespace kronika::broker {

RefusalTable::Key RefusalTable::KeyAt(const SentBatch& batch, std::int64_t sequence) {
  return {batch.topic_hash, batch.partition, batch.producer_id, batch.producer_epoch, sequence};
}

void RefusalTable::Remember(const SentBatch& batch, KafkaError error, std::uint64_t arrival) {
  if (!kafka::IsRetriable(error) || error == KafkaError::kCorruptMessage) return;
  constexpr std::int64_t kSequences = std::int64_t{1} << 31;
  const Key key = KeyAt(batch, (std::int64_t{batch.first_sequence} + batch.records) % kSequences);
  const Refusal refusal{.error = error, .arrival = arrival};
  if (newer_.size() >= kKept) older_ = std::exchange(newer_, {});
  newer_.insert(older_.extract(key));
  Refusal& kept = newer_.try_emplace(key, refusal).first->second;
  if (kept.arrival <= arrival) kept = refusal;
}

bool RefusalTable::HasPredecessorOf(const SentBatch& batch) const {
  const Key key = KeyAt(batch, batch.first_sequence);
  return newer_.contains(key) || older_.contains(key);
}

std::optional<KafkaError> RefusalTable::TakePredecessorOf(const SentBatch& batch,
                                                          std::uint64_t arrival) {
  for (auto* refusals : {&newer_, &older_}) {
    const auto found = refusals->find(KeyAt(batch, batch.first_sequence));
    if (found == refusals->end()) continue;
    const Refusal refusal = found->second;
    if (refusal.arrival <= arrival) refusals->erase(found);
    return refusal.error;
  }
  return std::nullopt;
}

}  // namespace kronika::broker
