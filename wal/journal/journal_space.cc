// See journal_space.h.
#include "wal/journal/journal_space.h"

#include <algorithm>
#include <utility>

namespace kronika::wal {

JournalSpace::JournalSpace(JournalSeams seams, JournalOptions options_in)
    : loop(seams.loop),
      segments(seams.segments),
      workers(seams.workers),
      options(std::move(options_in)),
      files(loop, seams.files, seams.log, options),
      index(options.SmallEntryBytesMax() + kEntryHeaderBytes) {}

void JournalSpace::Answer(Done<void> done, Status status) {
  loop.Post(
      [done = std::move(done), status = std::move(status)]() mutable { done(std::move(status)); });
}

void JournalSpace::Recycle(JournalPosition position) {
  while (files.live().size() > 1) {
    const JournalFile& oldest = files.live().front();
    if (oldest.last_sequence >= position.sequence) return;
    files.RecycleOldest();
  }
}

// What the file held could be read until now; what comes must not be taken for it.
void JournalSpace::TakeNextFile(std::size_t bytes) {
  const std::uint32_t number = files.Advance(bytes);
  index.DropFile(number);
}

bool JournalSpace::OldestIsPinned() const {
  return files.live().size() > 1 && index.FileIsNeeded(files.live().front().number);
}

const RoomRules& JournalSpace::Rules() const {
  const std::uint64_t file_bytes = std::min(options.file_bytes, files.largest_bytes());
  if (rules_.file_bytes() != file_bytes) rules_ = {options, file_bytes};
  return rules_;
}

std::uint64_t JournalSpace::CurrentRoom() const {
  return files.live().empty() ? 0 : files.live().back().room();
}

std::size_t JournalSpace::CommitRoom(std::uint64_t kept) const {
  const std::uint64_t limit = commit_bytes_max_;
  const std::uint64_t current = CurrentRoom();
  const auto beyond = [&](std::uint64_t room) { return room > kept ? room - kept : 0; };
  const std::uint64_t here = std::min({limit, current, beyond(TotalRoom())});
  // A file is filled as long as every entry fits.
  if (files.free_count() == 0 || current >= options.SmallCommitBytesMax()) return here;
  return std::max(here, std::min(limit, beyond(files.free_bytes())));
}

std::size_t JournalSpace::LargeRoom(std::uint64_t kept) const {
  const auto beyond = [&](std::uint64_t room) { return room > kept ? room - kept : 0; };
  const std::uint64_t here = std::min(CurrentRoom(), beyond(TotalRoom()));
  const std::uint64_t next = std::min(files.largest_free_bytes(), beyond(files.free_bytes()));
  return std::min<std::uint64_t>(options.EntryCommitBytesMax(), std::max(here, next));
}

QueueRoom JournalSpace::Room(const WriteQueue& queue) const {
  const RoomRules& rules = Rules();
  const std::uint64_t awaited = rules.checkpoint() + MovingBytes();
  const std::uint64_t reserve = awaited + rules.awaited();
  // An admitted entry does not wait because others have written a little since.
  const std::uint64_t kept = reserve + rules.votes() / 2;
  // Entries take their own room, and as much again to be moved.
  const std::uint64_t ordinary = (std::max(TotalRoom(), kept) + kept) / 2;
  QueueRoom room{.bytes = {CommitRoom(ordinary), CommitRoom(reserve), CommitRoom(awaited),
                           CommitRoom(rules.checkpoint())}};
  if (!queue.has_large()) return room;
  // It was admitted with the room that it takes; what waits with it moves nothing yet.
  const std::uint64_t moving = ExactMovingBytes();
  room.one_large = LargeRoom(rules.checkpoint() + moving + rules.awaited());
  room.one_large_moved = LargeRoom(rules.checkpoint());
  return room;
}

std::uint64_t JournalSpace::MovingBytes() const {
  const RoomRules& rules = Rules();
  const std::size_t count = files.live().size();
  if (count < 2) return 0;
  const std::uint64_t bound =
      rules.MovingBytesMax({.bytes = files.total_bytes(), .needed = index.needed()}, count);
  if (bound + rules.reserves() + commit_bytes_max_ <= files.free_bytes()) return bound;
  return ExactMovingBytes();
}

// Admit() asks for each entry, and the answer changes about once per group commit.
std::uint64_t JournalSpace::ExactMovingBytes() const {
  const std::array inputs{files.version(), index.files_version(), CurrentRoom()};
  if (std::exchange(moving_inputs_, inputs) != inputs)
    moving_bytes_ = Rules().MovingBytes(LiveFiles(), CurrentRoom());
  return moving_bytes_;
}

std::vector<JournalFileUse> JournalSpace::LiveFiles() const {
  std::vector<JournalFileUse> out;
  out.reserve(files.live().size());
  for (const JournalFile& file : files.live()) {
    out.push_back({.bytes = file.bytes, .needed = index.NeededOf(file.number)});
  }
  return out;
}

bool JournalSpace::HasRoomFor(std::size_t entry_bytes, const WriteQueue& queue) const {
  const RoomRules& rules = Rules();
  // The ends of blocks that stay empty are not counted one by one.
  const std::uint64_t wanted = queue.ordinary_bytes() + entry_bytes;
  const std::uint64_t written = wanted + wanted / 8 + kBlockBytes;
  return written + MovingBytes() + rules.reserves() <= TotalRoom() && NeededLeft(entry_bytes) >= 0;
}

std::uint64_t JournalSpace::AdmissibleBytes(const WriteQueue& queue) const {
  const RoomRules& rules = Rules();
  // Not the quick bound of MovingBytes(): the result would jump where that gives way to this sum.
  const std::uint64_t moving = files.live().size() < 2 ? 0 : ExactMovingBytes();
  const std::uint64_t kept = moving + rules.reserves() + kBlockBytes;
  const std::uint64_t room = (std::max(TotalRoom(), kept) - kept) / 9 * 8;
  return std::min(room - std::min<std::uint64_t>(room, queue.ordinary_bytes()),
                  static_cast<std::uint64_t>(std::max<std::int64_t>(NeededLeft(0), 0)));
}

std::int64_t JournalSpace::NeededLeft(std::size_t entry_bytes) const {
  const RoomRules& rules = Rules();
  // While files are still made, the room that they will be counts.
  const std::uint64_t total =
      std::max(files.total_bytes(), std::uint64_t{options.files} * rules.file_bytes());
  NeededEntries needed = index.needed();
  needed.entries += 1;
  needed.bytes += entry_bytes;
  const std::size_t count = std::max<std::size_t>(files.count(), options.files);
  return static_cast<std::int64_t>(rules.NeededMax(total, count)) -
         static_cast<std::int64_t>(rules.MoveCost(needed, total));
}

bool JournalSpace::HasFilesFor(std::size_t entry_bytes) const {
  return entry_bytes <= 2 * options.SmallEntryBytesMax() ||
         files.smallest_free_bytes() >= options.EntryCommitBytesMax();
}

}  // namespace kronika::wal
