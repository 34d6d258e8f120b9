// The leader's side of transactions: the confirmation before one opens, and its marker.
//
// Batches and markers are judged in the turn in which they are proposed. However long a batch
// waited, it cannot open a transaction behind that transaction's marker (SAFETY T5).
#include <fmt/format.h>

#include <utility>

#include "base/planted.h"
#include "broker/partition/confirmations.h"
#include "broker/partition/leader.h"
#include "wal/record_builder.h"

namespace kronika::broker {
namespace {

constexpr std::int16_t kEpochPerTransactionFirstVersion = 12;  // of Produce

ProducerAndEpoch ProducerOf(const wal::BatchHeader& header) {
  return {header.producer_id, header.producer_epoch};
}

}  // namespace

ProducerStanding Leader::StandingOf(std::int64_t producer_id) const {
  return replica_.producers.StandingOf(producer_id, replica_.environment.producer_expiration_ms);
}

void Leader::ConfirmTransaction(ProducerAndEpoch producer, std::int32_t sequence,
                                const AskCoordinator& ask, AppendDone done) {
  if (!Serves()) return done(NotLeading(replica_.group.status().lost_quorum, Acks::kAll));
  const ProducerStanding standing = StandingOf(producer.id);
  if (standing.HasOpen(producer.epoch)) return done({});
  if (producer.epoch < standing.epoch) return done({.error = KafkaError::kInvalidProducerEpoch});
  if (!replica_.producers.HasRoomForTransaction()) {
    return done({.error = KafkaError::kNotEnoughReplicas,
                 .text = "too many transactions are open on this partition: try again"});
  }
  if (replica_.log->aborted().size() >= kAbortedMax) {
    return done({.error = KafkaError::kPolicyViolation,
                 .text = fmt::format("the partition holds {} aborted transactions and opens no "
                                     "more: delete old records, or lower the topic's retention",
                                     kAbortedMax)});
  }
  if (!confirmations_) confirmations_ = std::make_shared<Confirmations>();
  confirmations_->Await({producer, sequence}, replica_.environment.loop.Now(), ask,
                        std::move(done));
}

void Leader::AppendWhenConfirmed(Checked checked, std::int16_t produce_version,
                                 const AskCoordinator& ask) {
  const ProducerAndEpoch producer = ProducerOf(checked.header);
  const std::int32_t sequence =
      produce_version >= kEpochPerTransactionFirstVersion ? 0 : checked.header.base_sequence;
  auto confirmed = [this, owner = lifetime_.watch(),
                    checked = std::move(checked)](AppendResult result) mutable {
    if (result.error != KafkaError::kNone) return checked.done(std::move(result));
    if (owner.ended()) return checked.done(NotLeading(false, checked.acks));
    if (auto refused = Refuse(checked.acks, checked.despite_low_disk))
      return checked.done(std::move(*refused));
    Admit(std::move(checked));
  };
  ConfirmTransaction(producer, sequence, ask, std::move(confirmed));
}

void Leader::AppendMarker(const TransactionMarker& marker, AppendDone done) {
  if (marker.producer_id < 0 || marker.producer_epoch < 0) {
    return done(
        {.error = KafkaError::kInvalidRequest, .text = "a marker needs a producer id and epoch"});
  }
  const bool despite_low_disk = !KRONIKA_PLANTED("marker-refused-on-low-disk");
  if (auto refused = Refuse(Acks::kAll, despite_low_disk)) return done(std::move(*refused));
  Slice batch = wal::BuildTransactionMarker(
      {.producer_id = marker.producer_id, .producer_epoch = marker.producer_epoch},
      replica_.group.AgreedWallMs(), marker.commit, marker.coordinator_epoch);
  const wal::BatchHeader header = *wal::ParseBatchHeader(batch.bytes());
  Admit({.batch = std::move(batch),
         .header = header,
         .done = std::move(done),
         .despite_low_disk = despite_low_disk,
         .marker = marker});
}

// These refusals need no quorum: they rest on what a coordinator said, not on the log's end.
std::optional<AppendResult> Leader::RefuseTransactional(const Checked& checked) const {
  const ProducerAndEpoch producer = ProducerOf(checked.header);
  const ProducerStanding standing = StandingOf(producer.id);
  if (checked.marker) {
    const KafkaError error = standing.Check(*checked.marker);
    return error == KafkaError::kNone ? std::nullopt : std::optional(AppendResult{.error = error});
  }
  if (standing.HasOpen(producer.epoch)) return std::nullopt;
  if (producer.epoch < standing.epoch)
    return AppendResult{.error = KafkaError::kInvalidProducerEpoch};
  if (confirmations_ && confirmations_->IsConfirmed(producer)) return std::nullopt;
  return AppendResult{.error = KafkaError::kInvalidTxnState,
                      .text = "the batch is not part of an ongoing transaction"};
}

// A producer that is known here is held to its own last sequence instead.
bool Leader::PassesFirstBatch(const wal::BatchHeader& header) const {
  const ProducerAndEpoch producer = ProducerOf(header);
  return confirmations_ && confirmations_->IsConfirmed(producer) &&
         header.base_sequence > confirmations_->FirstSequence(producer) &&
         !StandingOf(producer.id).known();
}

void Leader::NoteTransactional(const Checked& checked) {
  if (!confirmations_) return;
  if (checked.marker) return confirmations_->OnMarker(*checked.marker);
  confirmations_->OnOpened(ProducerOf(checked.header));
}

}  // namespace kronika::broker
