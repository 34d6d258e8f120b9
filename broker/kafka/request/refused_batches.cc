// See refused_batches.h.
#include "broker/kafka/request/refused_batches.h"

namespace kronika::broker {

std::optional<KafkaError> RefusedBatches::Take(const Key& key) {
  std::optional<KafkaError> newest;
  for (auto* refusals : {&older_, &newer_}) {
    if (const auto found = refusals->extract(key)) newest = found.mapped();
  }
  return newest;
}

KafkaError RefusedBatches::Note(const SentBatch& batch, KafkaError error) {
  if (batch.producer_id < 0) return error;
  const auto key_at = [&](std::int64_t sequence) {
    return Key(batch.topic, batch.partition, batch.producer_id, batch.producer_epoch, sequence);
  };
  if (error == KafkaError::kOutOfOrderSequenceNumber)
    error = Take(key_at(batch.first_sequence)).value_or(error);
  if (!kafka::IsRetriable(error) || error == KafkaError::kCorruptMessage) return error;
  if (newer_.size() >= kKept) older_ = std::exchange(newer_, {});
  constexpr std::int64_t kSequences = std::int64_t{1} << 31;
  newer_[key_at((std::int64_t{batch.first_sequence} + batch.records) % kSequences)] = error;
  return error;
}

}  // namespace kronika::broker
