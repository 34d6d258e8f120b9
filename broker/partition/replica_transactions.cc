// What every replica knows of transactions: which are open, and which were aborted. Both follow
// from the applied batches and markers, and both are in the manifest (SAFETY T2).
#include <algorithm>
#include <utility>

#include "base/planted.h"
#include "broker/partition/replica.h"
#include "wal/marker.h"

namespace kronika::broker {

void Replica::ConfirmTransaction(ProducerAndEpoch producer, const AskCoordinator& ask,
                                 AppendDone done) {
  if (!leader_) return done(NotLeading(lost_quorum(), Acks::kAll));
  leader_->ConfirmTransaction(producer, INT32_MAX, ask, std::move(done));
}

void Replica::AppendMarker(const TransactionMarker& marker, AppendDone done) {
  if (!leader_) return done(NotLeading(lost_quorum(), Acks::kAll));
  leader_->AppendMarker(marker, std::move(done));
}

// Retention may have deleted the beginning of an open transaction.
std::int64_t Replica::last_stable_offset() const {
  const auto first = producers_.first_unstable_offset();
  return first && log_ ? std::max(*first, log_->log_start_offset()) : high_watermark();
}

void Replica::ApplyMarker(const raft::Entry& entry, const wal::BatchHeader& header) {
  const auto marker = wal::ParseMarker(entry.payload.bytes(), header);
  if (!marker) return FenceDamaged(entry, marker.error());
  const auto unstable_before = producers_.first_unstable_offset();
  const auto first_offset =
      producers_.ApplyMarker(entry.index, header, marker->coordinator_epoch, entry.append_time_ms);
  if (first_offset && !marker->commit)
    log_->AddAborted({header.producer_id, *first_offset, header.base_offset});
  TellApplied(entry.payload, header);
  if (producers_.first_unstable_offset() != unstable_before) waiters_.NotifyStableMoved();
}

std::vector<AbortedFrom> Replica::AbortedIn(std::int64_t from, std::int64_t to) const {
  std::vector<AbortedFrom> out;
  if (KRONIKA_PLANTED("aborted-list-of-leader-only") && !leads()) return out;
  for (const auto& aborted : log_->aborted().Overlapping(from, to))
    out.push_back({aborted.producer_id, aborted.first_offset});
  return out;
}

}  // namespace kronika::broker
