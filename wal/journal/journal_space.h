// JournalSpace: the journal's files, where each entry lies in them, and how much may still be
// written by the rules of room.h. The writer, the reader and the rewriter all work on it.
//
// Called on the journal's loop. A shared pointer owns it together with those three.
#pragma once

#include <array>
#include <map>
#include <memory>
#include <vector>

#include "wal/journal/journal.h"
#include "wal/journal/journal_files.h"
#include "wal/journal/write_queue.h"

namespace kronika::wal {

class JournalSpace : public std::enable_shared_from_this<JournalSpace> {
 public:
  JournalSpace(JournalSeams seams, JournalOptions options_in);

  // The next free file that holds `bytes` becomes the current one.
  void TakeNextFile(std::size_t bytes);
  // Frees the files that lie wholly below `position`.
  void Recycle(JournalPosition position);
  bool OldestIsPinned() const;

  const RoomRules& Rules() const;
  std::uint64_t CurrentRoom() const;
  // How much the next group commit may take of `queue`.
  QueueRoom Room(const WriteQueue& queue) const;
  // What moving every needed entry out of the files takes, now and when the current one is full.
  std::uint64_t MovingBytes() const;
  std::vector<JournalFileUse> LiveFiles() const;
  bool HasRoomFor(std::size_t entry_bytes, const WriteQueue& queue) const;
  // About the most for which HasRoomFor() holds.
  std::uint64_t AdmissibleBytes(const WriteQueue& queue) const;
  // While the first, small files are still there, one of them might be next for a large entry.
  bool HasFilesFor(std::size_t entry_bytes) const;

  // Runs `function` later unless this is gone by then. Unlike a Lifetime it keeps this alive during
  // the call, because a completion may destroy the journal.
  template <class Function>
  auto Guard(Function function) {
    return [weak = weak_from_this(), function = std::move(function)](auto... result) mutable {
      if (const auto alive = weak.lock()) function(std::move(result)...);
    };
  }
  void Answer(Done<void> done, Status status);

  Loop& loop;
  Files& segments;
  Workers* const workers;
  const JournalOptions options;
  const std::size_t entry_bytes_max = options.EntryBytesMax();
  JournalFiles files;
  PositionIndex index;
  // For each truncation, install or removal that is not durable yet, by its ticket: the first group
  // commit that may hold an entry that it drops. No checkpoint passes it (SAFETY A2).
  std::map<std::uint32_t, std::uint64_t> truncations;

 private:
  std::uint64_t TotalRoom() const { return CurrentRoom() + files.free_bytes(); }
  // Of one group commit that leaves `kept`.
  std::size_t CommitRoom(std::uint64_t kept) const;
  // The same of one with a large entry alone.
  std::size_t LargeRoom(std::uint64_t kept) const;
  std::uint64_t ExactMovingBytes() const;
  // What is left of RoomRules::NeededMax() with one more entry; negative if that is too much.
  std::int64_t NeededLeft(std::size_t entry_bytes) const;

  const std::size_t commit_bytes_max_ = options.CommitBytesMax();
  mutable RoomRules rules_{options, 0};                   // made anew when the largest file changes
  mutable std::array<std::uint64_t, 3> moving_inputs_{};  // for which `moving_bytes_` holds
  mutable std::uint64_t moving_bytes_ = 0;
};

}  // namespace kronika::wal
