// See journal_writer.h.
#include "wal/journal/journal_writer.h"

#include <algorithm>

#include "base/check.h"
#include "base/planted.h"

namespace kronika::wal {
namespace {

// A group commit of one of the journal's own records.
ChosenWrites Alone(JournalRecord record, Done<void> done) {
  ChosenWrites writes;
  writes.records.push_back(std::move(record));
  writes.meanings.emplace_back();
  if (done) writes.dones.push_back(std::move(done));
  return writes;
}

}  // namespace

JournalWriter::JournalWriter(JournalSpace& space, JournalReader& reader, Log& log)
    : space_(space),
      reader_(reader),
      log_(log),
      queue_(space.options.SmallEntryBytesMax() + kEntryHeaderBytes) {}

void JournalWriter::Open(const ChainEnd& end, Done<void> done) {
  end_ = end;
  space_.TakeNextFile(kBlockBytes);
  WriteCommit(Alone({.kind = RecordKind::kOpened}, std::move(done)));
}

void JournalWriter::Checkpoint(CheckpointMark mark, Done<void> done) {
  if (failure_) return space_.Answer(std::move(done), std::unexpected(*failure_));
  KRONIKA_CHECK(!checkpoint_, "one checkpoint at a time");
  KRONIKA_CHECK(mark.position.sequence <= end_.sequence + 1, "a checkpoint past the end");
  checkpoint_ = QueuedCheckpoint{.mark = mark, .done = std::move(done)};
  Wake();
}

void JournalWriter::Close(Done<void> done) {
  if (failure_) return space_.Answer(std::move(done), std::unexpected(*failure_));
  closing_ = true;
  pacer_.SetLimit(std::nullopt);
  payloads_.SetSink(nullptr);
  close_done_.push_back(std::move(done));
  Wake();
}

void JournalWriter::Wake() {
  pacer_.ResumeDue();
  load_.SampleIfBacklogged();
  if (wake_posted_ || completing_ || under_way_ || failure_) return;
  wake_posted_ = true;
  // Not at once: everything else of this turn belongs into the same group commit.
  space_.loop.Post(space_.Guard([this] {
    wake_posted_ = false;
    BeginCommit();
  }));
}

void JournalWriter::BeginCommit() {
  if (under_way_ || failure_) return;
  if (checkpoint_) {
    if (space_.files.free_count() == 0 && space_.CurrentRoom() < kBlockBytes) {
      space_.Answer(std::move(checkpoint_->done),
                    Fail(ErrorCode::kNoSpace,
                         "the journal has no space left for a checkpoint record; check the free "
                         "disk space in the data directory",
                         "journal"));
      checkpoint_.reset();
      return Wake();
    }
    const CheckpointMark mark = checkpoint_->mark;
    ChosenWrites writes = Alone({.kind = RecordKind::kCheckpoint, .body = EncodeBody(mark)},
                                std::move(checkpoint_->done));
    checkpoint_.reset();
    return WriteCommit(std::move(writes), mark);
  }
  if (queue_.size() == 0 && !closing_) return ArmSeal();
  load_.EndPeriodIfDue();
  payloads_.SetSmallRuns(load_.small_runs());
  payloads_.FindRuns();
  ChosenWrites writes = queue_.Choose(space_.Room(queue_));
  if (!writes.records.empty()) return WriteCommit(std::move(writes));
  if (!writes.dones.empty()) {  // writes of nothing
    Complete(writes.dones);
    return Wake();
  }
  // What is left in the queue is held until a checkpoint frees a file; after a close there is none.
  if (closing_) {
    for (Done<void>& done : queue_.TakeAll()) {
      space_.Answer(std::move(done), Fail(ErrorCode::kShutdown, "the journal is closing"));
    }
    return FinishClose();
  }
  // A truncation that is held must not keep that checkpoint from freeing the oldest file. The
  // current file is never freed.
  std::erase_if(space_.truncations, [&live = space_.files.live()](const auto& truncation) {
    return live.size() > 1 && truncation.second <= live.front().last_sequence;
  });
  ArmSeal();
}

void JournalWriter::WriteCommit(ChosenWrites writes, std::optional<CheckpointMark> mark) {
  CommitSize size;
  for (const JournalRecord& record : writes.records) size.Add(record);
  if (space_.CurrentRoom() < size.BytesMax()) space_.TakeNextFile(size.BytesMax());
  JournalFile& file = *space_.files.current();
  KRONIKA_CHECK(file.room() >= size.BytesMax(), "a group commit does not fit into its file");
  CommitHeader header{.directory_id = space_.options.directory_id,
                      .file_number = file.number,
                      .block = static_cast<std::uint32_t>(file.end() / kBlockBytes),
                      .open_epoch = end_.open_epoch,
                      .sequence = end_.sequence + 1,
                      .checkpoint_id = std::max(end_.checkpoint_id, mark ? mark->id : 0),
                      .previous_crc = end_.previous_crc};
  GatheredCommit gathered = LayOut(header, writes.records, gathered_bytes_);
  if (file.first_sequence == 0) file.first_sequence = header.sequence;
  file.last_sequence = header.sequence;
  const bool refers = gathered.header.record_bytes < size.record_bytes();
  const std::uint64_t saved = refers ? size.BytesMax() - gathered.bytes.size() : 0;
  file.used_bytes += gathered.bytes.size() + saved;
  file.saved_bytes += saved;
  // Entries were charged when they were resumed; this is the framing and the padding.
  pacer_.Charge(size.BytesMax() - size.record_bytes());
  if (KRONIKA_PLANTED("journal-ack-before-sync")) {
    for (Done<void>& done : writes.dones) space_.Answer(std::move(done), {});
    writes.dones.clear();
  }
  under_way_ = std::make_shared<CommitUnderWay>(CommitUnderWay{.writes = std::move(writes),
                                                               .gathered = std::move(gathered),
                                                               .checkpoint = mark,
                                                               .saved_bytes = saved,
                                                               .since = space_.loop.Now()});
  const auto fill = [&commit = *under_way_] { Fill(commit.gathered, commit.writes.records); };
  if (IsForWorkers(space_.workers, under_way_->gathered.header.record_bytes))
    return space_.workers->Run(fill, space_.Guard([this, kept = under_way_] { WriteGathered(); }));
  fill();
  WriteGathered();
}

void JournalWriter::WriteGathered() {
  GatheredCommit& gathered = under_way_->gathered;
  load_.OnCommitBegan(gathered.bytes.size());
  load_.SampleIfBacklogged();
  Slices slices;
  slices.push_back(std::move(gathered.bytes));
  space_.files.current()->file->Write(
      std::uint64_t{gathered.header.block} * kBlockBytes, std::move(slices), Durability::kSynced,
      space_.Guard([this](Status status) { OnWritten(std::move(status)); }));
}

void JournalWriter::OnWritten(Status status) {
  CommitUnderWay commit = std::move(*under_way_);
  under_way_.reset();
  load_.OnCommitEnded();
  if (!status) {
    Error error = status.error();
    error.where =
        "journal " + JournalFileName(space_.files.current()->number, space_.files.current()->bytes);
    failure_ = error;
    log_.Error(
        "journal: a write failed, so this broker acknowledges no more records; check the disk: {}",
        error.Describe());
    for (Done<void>& done : commit.writes.dones) done(std::unexpected(error));
    return FailAll(error);
  }
  OnDurable(std::move(commit));
  Wake();
}

void JournalWriter::OnDurable(CommitUnderWay commit) {
  const std::uint64_t bytes = std::uint64_t{commit.gathered.header.blocks} * kBlockBytes;
  end_.sequence = commit.gathered.header.sequence;
  if (std::ranges::any_of(commit.writes.records,
                          [](const JournalRecord& record) { return record.group != kNoGroup; })) {
    end_.acknowledged_sequence = end_.sequence;
  }
  end_.previous_crc = commit.gathered.header.crc;
  end_.checkpoint_id = commit.gathered.header.checkpoint_id;
  sealed_ = commit.writes.records.front().kind == RecordKind::kSeal;
  ++end_.commits;
  const double seconds = std::chrono::duration<double>(space_.loop.Now() - commit.since).count();
  end_.write_seconds += seconds;
  end_.write_seconds_squared += seconds * seconds;
  end_.bytes_written += bytes;
  end_.bytes_used += bytes + commit.saved_bytes;
  end_.bytes_since_checkpoint += bytes + commit.saved_bytes;
  PlaceEntries(commit);
  if (commit.checkpoint) {
    end_.bytes_since_checkpoint = 0;
    space_.Recycle(commit.checkpoint->position);
  }
  Complete(commit.writes.dones);
  reader_.OnCommitEnded(failure_);
}

void JournalWriter::Complete(std::vector<Done<void>>& dones) {
  completing_ = true;
  for (Done<void>& done : dones) done({});
  completing_ = false;
}

void JournalWriter::PlaceEntries(const CommitUnderWay& commit) {
  const auto file = static_cast<std::uint32_t>(commit.gathered.header.file_number);
  const auto base = static_cast<std::uint32_t>(commit.gathered.header.block * kBlockBytes);
  for (const JournalRecord& record : commit.writes.records) {
    if (record.kind == RecordKind::kEntry) space_.index.Prefetch(record.group, record.entry.index);
  }
  for (std::size_t i = 0; i < commit.writes.records.size(); ++i) {
    const JournalRecord& record = commit.writes.records[i];
    if (record.kind != RecordKind::kEntry && record.kind != RecordKind::kRewritten) continue;
    const DirectoryEntry& written = commit.gathered.directory[i];
    const EntryPlace place{.term = static_cast<std::uint32_t>(record.entry.term.value),
                           .file = file,
                           .position = base + written.offset,
                           .length = written.length,
                           .crc = written.crc,
                           .saved = static_cast<std::uint32_t>(record.size()) - written.length};
    const ChosenRecord& meaning = commit.writes.meanings[i];
    if (meaning.moved_from) {
      space_.index.Move(record.group, record.entry.index, *meaning.moved_from, place);
    } else {
      if (record.entry.reference) end_.bytes_referenced += record.entry.reference->bytes;
      load_.CountDurable(record.entry);
      space_.index.MarkDurable(record.group, record.entry.index, meaning.ticket, place);
    }
  }
}

void JournalWriter::FailAll(const Error& error) {
  payloads_.SetSink(nullptr);
  std::vector<Done<void>> dones = queue_.TakeAll();
  if (checkpoint_) {
    dones.push_back(std::move(checkpoint_->done));
    checkpoint_.reset();
  }
  for (Done<void>& done : close_done_) dones.push_back(std::move(done));
  close_done_.clear();
  for (Done<void>& done : dones) done(std::unexpected(error));
  reader_.OnCommitEnded(failure_);
}

// One timer at a time; it looks at the counter instead of being set anew by every commit.
void JournalWriter::ArmSeal() {
  if (sealed_ || seal_armed_ || end_.commits == 0) return;
  seal_armed_ = true;
  commits_at_arming_ = end_.commits;
  seal_timer_ = space_.loop.RunAfter(space_.options.idle_seal_delay, space_.Guard([this] {
    seal_armed_ = false;
    OnIdle();
  }));
}

void JournalWriter::OnIdle() {
  if (failure_ || sealed_ || under_way_ || wake_posted_) return;
  if (end_.commits != commits_at_arming_) return ArmSeal();
  if (space_.Room(queue_).For(WritePriority::kReserve) < kBlockBytes) return;
  WriteCommit(Alone({.kind = RecordKind::kSeal}, nullptr));
}

void JournalWriter::FinishClose() {
  if (!sealed_ && end_.commits != 0) {
    commits_at_arming_ = end_.commits;
    OnIdle();
    if (under_way_) return;
  }
  for (Done<void>& done : close_done_) space_.Answer(std::move(done), {});
  close_done_.clear();
}

}  // namespace kronika::wal
