// See ahead_writer.h.
#include "broker/partition/machine/ahead_writer.h"

#include <utility>

#include "broker/partition/log_upkeep.h"
#include "raft/group/journal_log_store.h"

namespace kronika::broker {

void AheadWriter::OnTimer() {
  const DiskState* disk = log_.disk();
  const wal::PartitionLog* local = log_.open_log();
  if (disk == nullptr || !disk->nearly_full() || local == nullptr || !local->HasWrittenAhead())
    return;
  if (local->log_start_offset() < local->end_offset() || !log_.group()->Settled() ||
      std::exchange(moving_to_journal_, true))
    return;
  std::vector<wal::JournalEntry> entries;
  for (raft::Entry& entry : log_.group()->applied().DurableUnapplied())
    entries.push_back(raft::ToJournal(std::move(entry)));
  log_.environment().take_payloads(log_.group_id(), std::move(entries),
                                   [this, owner = log_.watch()](const Status& taken) {
                                     if (owner.ended()) return;
                                     moving_to_journal_ = false;
                                     if (taken && log_.open_log() != nullptr)
                                       log_.local()->ahead().DropUnapplied();
                                   });
}

bool AheadWriter::Write(const wal::PayloadRun& run, Done<wal::RunReferences> done) {
  const DiskState* disk = log_.disk();
  const bool low = disk != nullptr && disk->low();
  if (log_.open_log() == nullptr || moving_to_journal_ || low) return false;
  const raft::Node& node = log_.group()->node();
  // A later leader may have cut the run off in this turn.
  if (node.TermAt(run.last) != run.last_term) return false;
  wal::AheadRequest request{.run_from = run.first};
  for (raft::Entry& entry : node.Unapplied()) {
    if (entry.type == raft::EntryType::kData && entry.index <= run.last)
      request.batches.push_back({std::move(entry.payload), entry.index, entry.append_time_ms});
  }
  const auto answer = log_.local()->ahead().Write(std::move(request), std::move(done));
  if (answer == wal::AheadAnswer::kNeedsManifest && !run.small) StoreManifest();
  return answer == wal::AheadAnswer::kTaken;
}

// If that fails, the next run asks again.
void AheadWriter::StoreManifest() {
  if (std::exchange(storing_manifest_, true)) return;
  MakeManifestDurable(
      log_,
      [this, owner = log_.watch(),
       stored = log_.local()->ahead().OnLastSegmentStored()](const Status& durable) mutable {
        if (owner.ended()) return;
        storing_manifest_ = false;
        if (durable) stored();
      },
      0);
}

}  // namespace kronika::broker
