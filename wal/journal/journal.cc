#include "wal/journal/journal.h"

#include <algorithm>
#include <set>

#include "wal/journal/journal_parts.h"
#include "wal/journal/range_reader.h"

namespace kronika::wal {
namespace {

constexpr std::uint64_t kCheckpointBytesMax = std::uint64_t{256} << 20;

std::size_t CommitBytesOf(std::size_t entry_bytes) {
  return RoundUpToBlock(CommitBytes(1, entry_bytes + kEntryHeaderBytes, 1));
}

std::vector<JournalRecord> RecordsOf(JournalWrite& write) {
  std::vector<JournalRecord> records;
  records.reserve(write.entries.size() + 1);  // most writes say what is committed, too
  const auto add = [&](RecordKind kind, std::string&& body) {
    JournalRecord& record = records.emplace_back();
    record.kind = kind;
    record.group = write.group;
    record.body = std::move(body);
  };
  if (write.removed) add(RecordKind::kRemoved, {});
  if (write.created) add(RecordKind::kCreated, EncodeBody(*write.created));
  if (write.installed) add(RecordKind::kInstalled, EncodeBody(*write.installed));
  if (write.hard_state) add(RecordKind::kHardState, EncodeBody(*write.hard_state));
  if (write.truncate_from) add(RecordKind::kTruncateFrom, EncodeBody(*write.truncate_from));
  for (JournalEntry& entry : write.entries) {
    records.push_back(
        {.kind = RecordKind::kEntry, .group = write.group, .entry = std::move(entry)});
  }
  return records;
}

WritePriority PriorityOf(const JournalWrite& write) {
  const bool own_entries = write.group == kMetadataGroup || write.protocol_only;
  if (!write.entries.empty() && !own_entries) return WritePriority::kOrdinary;
  // No checkpoint passes a creation or an install that is not durable (SAFETY A3, A8).
  const bool awaited = write.is_awaited || write.created || write.installed || write.removed;
  return awaited && write.entries.empty() ? WritePriority::kAwaited : WritePriority::kReserve;
}

// A hard state of a later term than the entries may be a vote.
bool OnlyAppends(const JournalWrite& write) {
  if (PriorityOf(write) != WritePriority::kOrdinary) return false;
  if (write.removed || write.created || write.installed || write.truncate_from) return false;
  return !write.hard_state || write.hard_state->term == write.entries.back().term;
}

std::size_t RunBytesOf(const JournalWrite& write, const JournalOptions& options) {
  std::size_t out = 0;
  for (const JournalEntry& entry : write.entries) {
    if (options.CountsForRun(entry.payload.size())) out += entry.payload.size();
  }
  return out;
}

// The in-memory effects of a write, at once.
void ApplyTo(PositionIndex& index, const JournalWrite& write, std::uint32_t ticket) {
  if (write.removed) index.Remove(write.group);
  if (write.installed) index.Install(write.group, write.installed->index, write.installed->term);
  if (write.truncate_from) index.TruncateFrom(write.group, *write.truncate_from);
  for (const JournalEntry& entry : write.entries) index.AppendPending(write.group, entry, ticket);
}

// No needed entry of the group, from `from` on, is or will be in an earlier group commit.
std::uint64_t FirstSequenceOf(const JournalParts& parts, GroupId group, Index from) {
  const std::set<std::uint32_t> files = parts.index.FilesNeededBy(group, from);
  for (const JournalFile& file : parts.files.live()) {
    if (files.contains(file.number)) return file.first_sequence;
  }
  return parts.writer.end().sequence + 1;
}

}  // namespace

std::size_t JournalOptions::EntryBytesMax() const {
  const std::uint64_t part = std::min(file_bytes / 8 * 5, UncommittedBytesMax(*this) / 2);
  return std::max<std::size_t>(std::min(part, kEntryBytesMax) - kBlockBytes, SmallEntryBytesMax());
}

std::size_t JournalOptions::SmallEntryBytesMax() const {
  const std::uint64_t smallest = std::min(file_bytes, first_file_bytes * 4);
  return smallest / 8 - kBlockBytes;
}

std::size_t JournalOptions::CountedBytes(std::size_t entry_bytes) const {
  const bool large = entry_bytes > SmallEntryBytesMax();
  return large ? entry_bytes * 2 : entry_bytes;
}

std::size_t JournalOptions::SmallCommitBytesMax() const {
  return CommitBytesOf(SmallEntryBytesMax());
}

std::size_t JournalOptions::EntryCommitBytesMax() const {
  return CommitBytesOf(EntryBytesMax());
}

std::size_t JournalOptions::CommitBytesMax() const {
  const std::uint64_t smallest = std::min(file_bytes, first_file_bytes);
  return std::max(std::min<std::size_t>(commit_bytes_max, smallest / 4), SmallCommitBytesMax());
}

Journal::Journal(std::shared_ptr<JournalParts> parts)
    : parts_(std::move(parts)), checkpoint_id_at_open_(parts_->writer.end().checkpoint_id) {}

Journal::~Journal() {
  parts_->writer.CancelSeal();
}

void Journal::Append(JournalWrite write, Done<void> done) {
  JournalWriter& writer = parts_->writer;
  if (writer.failure()) return parts_->Answer(std::move(done), std::unexpected(*writer.failure()));
  if (writer.closing()) {
    return parts_->Answer(std::move(done), Fail(ErrorCode::kShutdown, "the journal is closing"));
  }
  const JournalOptions& options = parts_->options;
  const std::size_t bytes_max =
      write.group == kMetadataGroup ? options.SmallEntryBytesMax() : parts_->entry_bytes_max;
  const auto too_large = [&](const JournalEntry& entry) {
    return entry.payload.size() > bytes_max;
  };
  const bool installed_too_large =
      write.installed &&
      write.installed->manifest.size() + write.installed->membership.size() + 64 >
          options.SmallEntryBytesMax();
  if (std::ranges::any_of(write.entries, too_large) || installed_too_large) {
    return parts_->Answer(std::move(done), Fail(ErrorCode::kInvalidArgument,
                                                "an entry exceeds the journal's size limit (see "
                                                "journal_file_bytes and journal_files)"));
  }
  const std::uint32_t ticket = ++last_ticket_;
  if (const bool drops_all = write.installed || write.removed; drops_all || write.truncate_from) {
    const Index from = drops_all ? Index{} : *write.truncate_from;
    parts_->truncations[ticket] = FirstSequenceOf(*parts_, write.group, from);
    auto unpin = parts_->Guard([&parts = *parts_, ticket] { parts.truncations.erase(ticket); });
    done = [unpin, done = std::move(done)](Status status) mutable {
      if (status) unpin();
      done(std::move(status));
    };
  }
  ApplyTo(parts_->index, write, ticket);
  const bool only_appends = OnlyAppends(write);
  if (!only_appends) writer.payloads().Release(write.group);
  writer.queue().Push({.group = write.group,
                       .ticket = ticket,
                       .priority = PriorityOf(write),
                       .run = only_appends ? RunState::kMayJoin : RunState::kNone,
                       .run_bytes = RunBytesOf(write, options),
                       .records = RecordsOf(write),
                       .done = std::move(done)});
  writer.Wake();
}

void Journal::SetPayloadSink(PayloadSink sink) {
  parts_->writer.payloads().SetSink(std::move(sink));
  if (parts_->writer.queue().size() > 0) parts_->writer.Wake();
}

void Journal::Read(GroupId group, EntryRange range, Done<std::vector<JournalEntry>> done) {
  parts_->reader.Read(group, range, std::move(done));
}

void Journal::ReadRanges(std::vector<GroupRange> ranges, std::size_t memory_bytes,
                         Done<RangeEntries> done) {
  ReadInJournalOrder(*parts_, std::move(ranges), memory_bytes, std::move(done));
}

Index Journal::FirstReadable(GroupId group) const {
  return parts_->index.First(group);
}

void Journal::ReleaseTo(GroupId group, Index index) {
  parts_->index.ReleaseTo(group, index);
}

Status Journal::Admit(std::size_t bytes) const {
  if (parts_->writer.failure()) return std::unexpected(*parts_->writer.failure());
  if (parts_->HasRoomFor(bytes, parts_->writer.queue()) && parts_->HasFilesFor(bytes)) return {};
  ++refusals_;
  return Fail(ErrorCode::kBusy,
              "the journal is full until the next checkpoint, which runs automatically", "journal");
}

void Journal::LimitRate(std::optional<std::uint64_t> bytes_per_second) {
  if (!parts_->writer.closing()) parts_->writer.pacer().SetLimit(bytes_per_second);
}

JournalPosition Journal::CheckpointStart() const {
  return {parts_->writer.end().sequence + 1};
}

JournalPosition Journal::CheckpointPosition(JournalPosition start) const {
  for (const auto& [ticket, sequence] : parts_->truncations)
    start.sequence = std::min(start.sequence, sequence);
  for (const JournalFile& file : parts_->files.live()) {
    if (file.first_sequence >= start.sequence) break;
    if (parts_->index.FileIsNeeded(file.number)) return {file.first_sequence};
  }
  return start;
}

bool Journal::WantsCheckpoint() const {
  const ChainEnd& end = parts_->writer.end();
  const std::uint64_t quarter = parts_->files.total_bytes() / 4;
  if (end.bytes_since_checkpoint >= std::min(quarter, kCheckpointBytesMax)) return true;
  // Entries that cannot be applied stay needed, and do not ask again until more is written.
  const std::uint64_t entries =
      std::min(parts_->index.needed().entries, end.bytes_since_checkpoint / kEntryHeaderBytes);
  if (entries >= parts_->options.checkpoint_entries) return true;
  // Appends are refused, so nothing more would be written that could ask for one.
  const bool any_to_free = parts_->files.live().size() > 1;
  if (any_to_free &&
      !parts_->HasRoomFor(2 * parts_->options.EntryBytesMax(), parts_->writer.queue()))
    return true;
  // Every open begins a file, and a process that ends before it wrote much frees none.
  const bool piled_up = parts_->files.live().size() > parts_->files.wanted();
  if (piled_up && end.checkpoint_id == checkpoint_id_at_open_) return true;
  return ShortOfFiles() && end.bytes_since_checkpoint >= quarter / 4;
}

bool Journal::ShortOfFiles() const {
  return parts_->files.free_count() < 3 && parts_->files.live().size() > 1;
}

void Journal::Checkpoint(CheckpointMark mark, Done<void> done) {
  parts_->writer.Checkpoint(mark, std::move(done));
}

bool Journal::Frees(JournalPosition position) const {
  const auto& live = parts_->files.live();
  return live.size() > 1 && live.front().last_sequence < position.sequence;
}

bool Journal::OldestIsPinned() const {
  return parts_->OldestIsPinned();
}

void Journal::RewriteForward(Done<void> done) {
  parts_->rewriter.RewriteOldest(std::move(done));
}

void Journal::TakePayloads(GroupId group, std::vector<JournalEntry> entries, Done<void> done) {
  parts_->rewriter.RewriteReferences(group, std::move(entries), std::move(done));
}

void Journal::MakeRoomBeside(const std::vector<GroupId>& groups) {
  const JournalOptions& options = parts_->options;
  std::uint64_t bytes = 0;
  for (const GroupId group : groups) bytes += parts_->index.BytesNeededBy(group);
  if (bytes <= options.files * options.file_bytes / 16) return;
  // Moving them forward takes more than their bytes (room.h).
  parts_->files.WantAdditional((bytes + bytes / 2) / options.file_bytes + 1);
}

void Journal::Close(Done<void> done) {
  parts_->writer.Close(std::move(done));
}

JournalStatus Journal::status() const {
  const JournalFiles& files = parts_->files;
  const ChainEnd& end = parts_->writer.end();
  return {.open_epoch = end.open_epoch,
          .sequence = end.sequence,
          .checkpoint_id = end.checkpoint_id,
          .commits = end.commits,
          .write_seconds = end.write_seconds,
          .write_seconds_squared = end.write_seconds_squared,
          .bytes_written = end.bytes_written,
          .bytes_referenced = end.bytes_referenced,
          .run_timeouts = parts_->writer.payloads().timeouts(),
          .files = files.count(),
          .files_free = files.free_count(),
          .files_recycled = files.recycled(),
          .bytes_total = files.total_bytes(),
          .bytes_free = files.free_bytes() + parts_->CurrentRoom(),
          .bytes_unreleased = parts_->index.needed().bytes,
          .bytes_counted = parts_->index.needed().bytes + parts_->index.needed().large_bytes,
          .bytes_moving = parts_->MovingBytes(),
          .bytes_admissible = parts_->AdmissibleBytes(parts_->writer.queue()),
          .bytes_used = end.bytes_used,
          .refusals = refusals_,
          .throttled = parts_->writer.pacer().throttled(),
          .small_runs = parts_->writer.load().small_runs(),
          .writes_waiting = parts_->writer.queue().size(),
          .write_since = parts_->writer.write_since(),
          .failure = parts_->writer.failure()};
}

JournalUsage Journal::usage() const {
  return {.bytes_admissible = parts_->AdmissibleBytes(parts_->writer.queue()),
          .bytes_used = parts_->writer.end().bytes_used,
          .refusals = refusals_};
}

std::optional<Instant> Journal::write_since() const {
  return parts_->writer.write_since();
}

std::uint64_t Journal::AcknowledgedSequence() const {
  return parts_->writer.end().acknowledged_sequence;
}

const JournalOptions& Journal::options() const {
  return parts_->options;
}

}  // namespace kronika::wal
