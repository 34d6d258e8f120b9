#include "broker/coordinator/transaction/transitions.h"

#include <utility>

#include "base/check.h"
#include "base/planted.h"

namespace kronika::broker {
namespace {

using enum TransactionState;

Transition Refuse(KafkaError error) {
  return {.answer = TransactionAnswer{.error = error}};
}

StoredTransaction Following(const StoredTransaction& now, TransactionState state,
                            std::int64_t wall_ms) {
  StoredTransaction next = now;
  next.state = state;
  next.previous_producer_id = now.producer.id;
  next.updated_ms = wall_ms;
  return next;
}

ProducerAndEpoch ProducerAfter(const StoredTransaction& decided) {
  return decided.next_producer_id < 0 ? decided.producer
                                      : ProducerAndEpoch{decided.next_producer_id, 0};
}

// Whether the last raise of the epoch, or change of the id, was made for this producer.
bool MissedLastRaise(ProducerAndEpoch producer, const StoredTransaction& now) {
  const bool id_changed = now.last_epoch >= kLastProducerEpoch;
  return now.last_epoch >= 0 && producer.epoch == now.last_epoch &&
         producer.id == (id_changed ? now.previous_producer_id : now.producer.id);
}

// Whether the last transaction was this producer's, and its end raised the epoch.
bool EndRaised(ProducerAndEpoch producer, const StoredTransaction& now) {
  const bool complete = now.state == kCompleteCommit || now.state == kCompleteAbort;
  return complete && now.second_version && MissedLastRaise(producer, now);
}

KafkaError CheckProducer(ProducerAndEpoch producer, const StoredTransaction& now) {
  if (!now.known() || producer.id != now.producer.id) return KafkaError::kInvalidProducerIdMapping;
  return producer.epoch == now.producer.epoch ? KafkaError::kNone : KafkaError::kProducerFenced;
}

Transition Prepare(const StoredTransaction& now, TransactionState decision, bool raise_epoch,
                   const TransitionInputs& inputs) {
  StoredTransaction next = Following(now, decision, inputs.wall_ms);
  next.second_version = raise_epoch;
  if (!now.ongoing()) next.started_ms = inputs.wall_ms;
  if (!raise_epoch) return {.next = std::move(next)};
  if (now.producer.epoch >= kLastProducerEpoch) {
    if (inputs.fresh_producer_id < 0) return {.needs_producer_id = true};
    next.next_producer_id = inputs.fresh_producer_id;
  }
  next.last_epoch = now.producer.epoch;
  if (next.producer.epoch < INT16_MAX) ++next.producer.epoch;
  return {.next = std::move(next)};
}

// An open transaction is aborted as by a timeout, but its markers are written by the mirror's end.
// An id that was used here since the link's creation keeps its producer. Only the fence of an
// earlier promotion is taken back: that promotion may have failed, and the producer has then gone
// on at the source.
Transition AdoptProducer(const StoredTransaction& now, const InitProducerCall& call,
                         const TransitionInputs& inputs) {
  StoredTransaction next{.producer = *call.was,
                         .previous_producer_id = call.was->id,
                         .timeout_ms = call.timeout_ms,
                         .state = *call.mirrored,
                         .updated_ms = inputs.wall_ms,
                         .second_version = true};
  // An earlier promotion has copied the id, and its producer has brought an open transaction along.
  if (next.ongoing() && now.ongoing() && now.producer == next.producer) return Fence(now, inputs);
  // The producer has left this transaction behind. Its timeout could lead to the source's epoch.
  if (now.ongoing() && now.producer.id == next.producer.id &&
      now.producer.epoch < next.producer.epoch)
    return Fence(now, inputs);
  if (next.ongoing()) {
    Transition fenced = Fence(next, inputs);
    if (!fenced.next) return fenced;
    next = Completed(*fenced.next, inputs.wall_ms);
  }
  const bool takes_back =
      FencedByPromotion(now) && (now.producer != next.producer || next.state != kCompleteAbort);
  const bool may_have_moved = call.links.unused_since_creation;
  const bool replaceable = now.producer.id == call.was->id
                               ? takes_back || next.producer.id != now.producer.id ||
                                     now.producer.epoch <= next.producer.epoch
                               : !now.known() || EndedAtSource(now) || may_have_moved;
  if (now.ongoing() || !replaceable) return Refuse(KafkaError::kProducerFenced);
  const TransactionAnswer answer{.producer = next.producer};
  // The fence stays as it is, so that its producer can still recover from it.
  if (FencedByPromotion(now) && !takes_back) return {.next = now, .answer = answer};
  const bool ended_here = now.state != kEmpty && !EndedAtSource(now) && !takes_back;
  if (ended_here && !may_have_moved && now.producer == next.producer) return {.answer = answer};
  return {.next = std::move(next), .answer = answer};
}

Transition Step(const StoredTransaction& now, const InitProducerCall& call,
                const TransitionInputs& inputs) {
  if (!now.known() && !inputs.room_for_id) return Refuse(KafkaError::kPolicyViolation);
  if (call.mirrored) return AdoptProducer(now, call, inputs);
  const bool behind = now.known() && call.was && *call.was != now.producer;
  if (behind && (now.ongoing() || !MissedLastRaise(*call.was, now)))
    return Refuse(KafkaError::kProducerFenced);
  if (now.ongoing()) return Fence(now, inputs);

  StoredTransaction next = Following(now, kEmpty, inputs.wall_ms);
  next.timeout_ms = call.timeout_ms;
  next.started_ms = -1;
  next.second_version = false;  // see IsAsCopied()
  if (behind) {
    next.previous_producer_id = now.previous_producer_id;  // this answer may be lost as well
  } else {
    next.last_epoch = call.was ? now.producer.epoch : std::int16_t{-1};
    // The next epoch may be one that the earlier producer has reached at a mirror's source.
    const bool may_collide = call.links.in_doubt && !call.was;
    if (now.known() && now.producer.epoch < kLastProducerEpoch && !may_collide) {
      ++next.producer.epoch;
    } else if (inputs.fresh_producer_id >= 0) {
      next.producer = {inputs.fresh_producer_id, 0};
    } else {
      return {.needs_producer_id = true};
    }
  }
  if (!now.known()) next.previous_producer_id = next.producer.id;
  const TransactionAnswer answer{.producer = next.producer};
  return {.next = std::move(next), .answer = answer};
}

Transition Step(const StoredTransaction& now, const PartitionsCall& call,
                const TransitionInputs& inputs) {
  if (const KafkaError error = CheckProducer(call.producer, now); error != KafkaError::kNone)
    return Refuse(error);
  std::set<PartitionId> missing = call.partitions.Ids();
  if (now.ongoing())
    std::erase_if(missing, [&](PartitionId each) { return now.partitions.Contains(each); });
  if (call.kind == PartitionsCall::Kind::kVerify || (now.ongoing() && missing.empty()))
    return {.answer = TransactionAnswer{.missing = std::move(missing)}};

  StoredTransaction next = Following(now, kOngoing, inputs.wall_ms);
  next.partitions.Add(call.partitions);
  if (!inputs.room_for_partitions || next.partitions.RecordBytes() > kTransactionBytesMax)
    return Refuse(KafkaError::kPolicyViolation);
  next.second_version = call.kind == PartitionsCall::Kind::kAddByLeader;
  next.last_epoch = -1;  // the producer has shown that it knows its epoch
  if (!now.ongoing()) next.started_ms = inputs.wall_ms;
  return {.next = std::move(next), .answer = TransactionAnswer{}};
}

Transition Step(const StoredTransaction& now, const EndTransactionCall& call,
                const TransitionInputs& inputs) {
  if (Repeats(call, now)) return {.answer = TransactionAnswer{.producer = now.producer}};
  if (call.second_version && EndRaised(call.producer, now))
    return Refuse(KafkaError::kInvalidTxnState);
  if (const KafkaError error = CheckProducer(call.producer, now); error != KafkaError::kNone)
    return Refuse(error);
  // In the second version a client cannot know whether one of its batches began the transaction.
  // One whose id is in doubt has been told to abort a transaction that could not begin here.
  const bool may_be_empty = (call.second_version || call.links.in_doubt) && !call.commit;
  if (!now.ongoing() && !may_be_empty) return Refuse(KafkaError::kInvalidTxnState);
  const bool raise_epoch = call.second_version && !KRONIKA_PLANTED("end-keeps-epoch");
  Transition out = Prepare(now, call.commit ? kPrepareCommit : kPrepareAbort, raise_epoch, inputs);
  if (out.next) out.answer = TransactionAnswer{.producer = ProducerAfter(*out.next)};
  return out;
}

}  // namespace

// An end that raised the epoch here has a last_epoch.
bool EndedAtSource(const StoredTransaction& now) {
  const bool complete = now.state == kCompleteCommit || now.state == kCompleteAbort;
  return complete && now.second_version && now.last_epoch < 0;
}

bool IsAsCopied(const StoredTransaction& now) {
  return EndedAtSource(now) || (now.state == kEmpty && now.second_version && now.last_epoch < 0);
}

// The aborted transaction never began here.
bool FencedByPromotion(const StoredTransaction& now) {
  return now.state == kCompleteAbort && now.last_epoch >= 0 && now.started_ms < 0;
}

Transition Decide(const StoredTransaction& now, const TransactionCall& call,
                  const TransitionInputs& inputs) {
  KRONIKA_CHECK(!now.decided());
  const auto step = [&](const auto& each) {
    Transition out = Step(now, each, inputs);
    // Without an answer the producer is being fenced, which says nothing about where it runs.
    if (out.next && out.answer) out.next->link_events = each.links.events.value_or(now.link_events);
    return out;
  };
  return std::visit(step, call);
}

Transition Fence(const StoredTransaction& now, const TransitionInputs& inputs) {
  return Prepare(now, kPrepareAbort, /*raise_epoch=*/true, inputs);
}

StoredTransaction Completed(const StoredTransaction& decided, std::int64_t wall_ms) {
  StoredTransaction next = Following(
      decided, decided.state == kPrepareCommit ? kCompleteCommit : kCompleteAbort, wall_ms);
  next.producer = ProducerAfter(decided);
  next.next_producer_id = -1;
  next.partitions = {};
  return next;
}

bool Repeats(const EndTransactionCall& call, const StoredTransaction& complete) {
  if (complete.state != (call.commit ? kCompleteCommit : kCompleteAbort)) return false;
  if (!call.second_version && call.producer == complete.producer) return true;
  // The source does not say whether its end raised the epoch; one of the second version did.
  if (call.second_version && EndedAtSource(complete))
    return call.producer.id == complete.producer.id &&
           call.producer.epoch + 1 == complete.producer.epoch;
  // A client that resumes a transaction, as Flink does, may repeat a commit in the first version.
  // An abort in that version must fail here: its producer would go on with the old epoch.
  return (call.second_version || call.commit) && EndRaised(call.producer, complete);
}

}  // namespace kronika::broker
