// See refused_batches.h.
#include "broker/kafka/request/shard/refused_batches.h"

namespace kronika::broker {

RefusedBatches::Key RefusedBatches::KeyAt(const SentBatch& batch, std::int64_t sequence) {
  return {batch.topic_hash, batch.partition, batch.producer_id, batch.producer_epoch, sequence};
}

bool RefusedBatches::FollowsRefusal(const SentBatch& batch) const {
  const Key key = KeyAt(batch, batch.first_sequence);
  return newer_.contains(key) || older_.contains(key);
}

std::optional<KafkaError> RefusedBatches::Take(const Key& key, std::uint64_t gap_arrival) {
  for (auto* refusals : {&newer_, &older_}) {
    const auto found = refusals->find(key);
    if (found == refusals->end()) continue;
    const Refusal refusal = found->second;
    if (refusal.arrival <= gap_arrival) refusals->erase(found);
    return refusal.error;
  }
  return std::nullopt;
}

void RefusedBatches::Remember(const Key& key, Refusal refusal) {
  if (newer_.size() >= kKept) older_ = std::exchange(newer_, {});
  newer_.insert(older_.extract(key));
  Refusal& kept = newer_.try_emplace(key, refusal).first->second;
  if (kept.arrival <= refusal.arrival) kept = refusal;
}

KafkaError RefusedBatches::Note(const SentBatch& batch, KafkaError error) {
  if (batch.producer_id < 0) return error;
  if (error == KafkaError::kOutOfOrderSequenceNumber)
    error = Take(KeyAt(batch, batch.first_sequence), batch.arrival).value_or(error);
  if (!kafka::IsRetriable(error) || error == KafkaError::kCorruptMessage) return error;
  constexpr std::int64_t kSequences = std::int64_t{1} << 31;
  Remember(KeyAt(batch, (std::int64_t{batch.first_sequence} + batch.records) % kSequences),
           {.error = error, .arrival = batch.arrival});
  return error;
}

}  // namespace kronika::broker
