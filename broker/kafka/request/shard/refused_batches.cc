// See refused_batches.h.
#include "broker/kafka/request/shard/refused_batches.h"

namespace kronika::broker {

bool RefusedBatches::FollowsRefusal(const SentBatch& batch) const {
  return own_.HasPredecessorOf(batch) || early_->HasPredecessorOf(batch);
}

KafkaError RefusedBatches::Note(const SentBatch& batch, KafkaError error) {
  if (batch.producer_id < 0) return error;
  if (error == KafkaError::kOutOfOrderSequenceNumber) {
    const KafkaError early = early_->TakePredecessorOf(batch).value_or(error);
    error = own_.TakePredecessorOf(batch, batch.arrival).value_or(early);
  }
  own_.Remember(batch, error, batch.arrival);
  return error;
}

}  // namespace kronika::broker
