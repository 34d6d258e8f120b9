// See journal_rewriter.h.
#include "wal/journal/journal_rewriter.h"

#include <utility>

namespace kronika::wal {

// Whether a pass over the whole journal would free a quarter of a file: else it would only be
// written round and round.
bool JournalRewriter::MovingFreesEnough() const {
  const RoomRules rules = space_.Rules();
  std::uint64_t used = 0;
  for (const JournalFile& file : space_.files.live()) used += file.used_bytes;
  const std::uint64_t kept = rules.MoveCost(space_.index.needed(), used);
  return kept + rules.file_bytes() / 4 <= used;
}

void JournalRewriter::RewriteOldest(Done<void> done) {
  if (writer_.failure()) return space_.Answer(std::move(done), std::unexpected(*writer_.failure()));
  if (!space_.OldestIsPinned()) return space_.Answer(std::move(done), {});
  if (under_way_ > 0 || !MovingFreesEnough()) {
    return space_.Answer(
        std::move(done),
        Fail(ErrorCode::kBusy, "too much of the journal is still in use to reclaim space",
             "journal"));
  }
  const JournalFile& oldest = space_.files.live().front();
  needed_ = space_.index.NeededIn(oldest.number);
  next_ = 0;
  file_ = oldest.file;
  done_ = std::move(done);
  under_way_ = 1;
  ReadNextRun();
}

void JournalRewriter::RewriteReferences(GroupId group, std::vector<JournalEntry> entries,
                                        Done<void> done) {
  // Admitted like new entries, and then never held: nothing else is moved until it is written.
  QueuedWrite write{.group = group, .priority = WritePriority::kRewrite};
  bool may = under_way_ == 0 && !writer_.failure() && !writer_.closing();
  std::size_t bytes = 0;
  for (JournalEntry& entry : entries) {
    const EntryPlace place = space_.index.Find(group, entry.index).value_or(EntryPlace{});
    may = may && !place.pending() && place.term == entry.term.value;
    if (place.saved == 0) continue;
    bytes += space_.options.CountedBytes(place.counted());
    write.records.push_back(
        {.kind = RecordKind::kRewritten, .group = group, .entry = std::move(entry)});
    write.moved_from.push_back(place);
  }
  if (!may || !space_.HasRoomFor(bytes, writer_.queue()) || !space_.HasFilesFor(bytes)) {
    return space_.Answer(
        std::move(done),
        Fail(ErrorCode::kBusy, "the journal cannot accept the record data now", "journal"));
  }
  done_ = std::move(done);
  under_way_ = 1;
  write.done = space_.Guard([this](Status status) { EndOne(std::move(status)); });
  writer_.queue().Push(std::move(write));
  writer_.Wake();
}

void JournalRewriter::ReadNextRun() {
  if (!status_ || next_ == needed_.size()) return EndOne({});
  const PlaceRun run = PlanRun(std::span(needed_).subspan(next_));
  file_->Read(
      run.from, run.size, space_.Guard([this, run, held = file_](const Result<Slice>& bytes) {
        const Status queued = bytes ? QueueRun(run, *bytes) : std::unexpected(bytes.error());
        if (!queued) status_ = queued;
        ReadNextRun();
      }));
}

// One queued write per group and run.
Status JournalRewriter::QueueRun(const PlaceRun& run, const Slice& bytes) {
  std::map<GroupId, QueuedWrite> writes;
  for (std::size_t i = 0; i < run.count; ++i) {
    const PlacedEntry& placed = needed_[next_++];
    const bool current = space_.index.Find(placed.group, placed.index) == placed.place;
    if (!current || !space_.index.IsNeeded(placed.group, placed.index)) continue;
    KRONIKA_ASSIGN(auto entry, ExtractEntry(placed, run, bytes));
    QueuedWrite& write = writes[placed.group];
    write.group = placed.group;
    write.priority = WritePriority::kRewrite;
    write.records.push_back(
        {.kind = RecordKind::kRewritten, .group = placed.group, .entry = std::move(entry)});
    write.moved_from.push_back(placed.place);
  }
  // Reads of the next run and the writes of this one overlap; the rewriting ends with the last of
  // them.
  for (auto& [group, write] : writes) {
    ++under_way_;
    write.done = space_.Guard([this](Status status) { EndOne(std::move(status)); });
    writer_.queue().Push(std::move(write));
  }
  writer_.Wake();
  return {};
}

void JournalRewriter::EndOne(Status status) {
  if (status_) status_ = std::move(status);
  if (--under_way_ > 0) return;
  needed_ = std::vector<PlacedEntry>();
  file_.reset();
  space_.Answer(std::move(done_), std::exchange(status_, {}));
}

}  // namespace kronika::wal
