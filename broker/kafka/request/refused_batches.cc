// See refused_batches.h.
#include "broker/kafka/request/refused_batches.h"

namespace kronika::broker {

const RefusedBatches::Refused* RefusedBatches::Find(const Key& key) const {
  for (const auto* refusals : {&newer_, &older_}) {
    if (const auto found = refusals->find(key); found != refusals->end()) return &found->second;
  }
  return nullptr;
}

KafkaError RefusedBatches::Note(const SentBatch& batch, KafkaError error) {
  if (batch.producer_id < 0) return error;
  const Key key(batch.topic, batch.partition, batch.producer_id, batch.producer_epoch);
  if (error == KafkaError::kOutOfOrderSequenceNumber) {
    const Refused* last = Find(key);
    if (last && last->next_sequence == batch.first_sequence) error = last->error;
  }
  if (!kafka::IsRetriable(error) || error == KafkaError::kCorruptMessage) return error;
  if (newer_.size() >= kKept) older_ = std::exchange(newer_, {});
  constexpr std::int64_t kSequences = std::int64_t{1} << 31;
  newer_[key] = {(std::int64_t{batch.first_sequence} + batch.records) % kSequences, error};
  return error;
}

}  // namespace kronika::broker
