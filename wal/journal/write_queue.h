// The writes that wait for the next group commit, and the choice of those that go into it.
//
// Called on the journal's loop; does no I/O.
// 1. Writes of one group keep their order. Where the room is short, writes of lower priority are
//    held, and with them everything of their group behind them; the others pass (SAFETY B11). Only
//    moved entries pass held writes of their own group: no write that was queued before them
//    changes them, and the held ones may wait for the room that the moving frees.
// 2. A write larger than a group commit is spread over several: hard state and cut first, then
//    entries in order, so that what is durable is always a prefix of the write.
// 3. A removal waits for nothing of its group: writes of the group that are still in the queue are
//    dropped, and done when it is durable.
#pragma once

#include <algorithm>
#include <array>
#include <deque>
#include <functional>
#include <vector>

#include "base/result.h"
#include "wal/journal/group_commit.h"
#include "wal/journal/position_index.h"

namespace kronika::wal {

// Each priority may use another share of the room (room.h).
enum class WritePriority : std::uint8_t {
  kOrdinary,  // entries
  kReserve,   // hard states, the metadata group, no-ops
  kAwaited,   // what a checkpoint waits for: creations, removals, installs
  kRewrite,   // entries that are moved
};
inline constexpr std::size_t kWritePriorities = 4;

// Whether a write's payloads go to a segment (payload_writer.h).
enum class RunState : std::uint8_t { kNone, kMayJoin, kHeld };

struct QueuedWrite {
  GroupId group = kNoGroup;
  std::uint32_t ticket = 0;
  WritePriority priority = WritePriority::kReserve;
  RunState run = RunState::kNone;
  std::size_t run_bytes = 0;  // of the payloads that count for a run
  std::vector<JournalRecord> records;
  std::vector<EntryPlace> moved_from;  // of rewritten entries, one per record
  std::size_t next = 0;                // records before it went into earlier group commits
  Done<void> done;
};

struct QueueRoom {
  // Of a group commit with writes of that priority and higher ones; ascending.
  std::array<std::size_t, kWritePriorities> bytes{};
  // Of one with a large entry, new or moved, and nothing else; 0: none waits.
  std::size_t one_large = 0;
  std::size_t one_large_moved = 0;
  std::size_t For(WritePriority priority) const {
    return bytes[static_cast<std::size_t>(priority)];
  }
  std::size_t ForOne(WritePriority priority) const {
    const std::size_t one = priority == WritePriority::kOrdinary  ? one_large
                            : priority == WritePriority::kRewrite ? one_large_moved
                                                                  : 0;
    return std::max(one, For(priority));
  }
};

// One record of the group commit, with what its durability means.
struct ChosenRecord {
  std::uint32_t ticket = 0;
  std::optional<EntryPlace> moved_from;
};

struct ChosenWrites {
  std::vector<JournalRecord> records;
  std::vector<ChosenRecord> meanings;  // one per record
  std::vector<Done<void>> dones;       // of the writes that are complete with this commit
};

class WriteQueue {
 public:
  // `small_bytes_max`: of the record of a small entry (JournalOptions).
  explicit WriteQueue(std::size_t small_bytes_max) : small_bytes_max_(small_bytes_max) {}

  void Push(QueuedWrite write);
  std::size_t size() const { return writes_.size(); }
  // Who changes a record keeps its size().
  std::deque<QueuedWrite>& writes() { return writes_; }
  // Of ordinary writes that wait; large entries count twice.
  std::size_t ordinary_bytes() const { return ordinary_bytes_; }
  bool has_large() const { return large_ > 0; }
  // Takes what fits into one group commit of `room`.
  ChosenWrites Choose(const QueueRoom& room);
  // Takes everything, for a failure.
  std::vector<Done<void>> TakeAll();

 private:
  struct Limit {
    std::size_t of_several = 0, of_one = 0;
  };
  void Supersede(QueuedWrite& removal);
  bool TakeRecords(QueuedWrite& write, Limit limit, CommitSize& size, ChosenWrites& chosen);
  void Count(const QueuedWrite& write, const JournalRecord& record, bool add);
  void CountLeft(const QueuedWrite& write, bool add);

  std::size_t small_bytes_max_;
  std::deque<QueuedWrite> writes_;
  std::size_t ordinary_bytes_ = 0;
  std::size_t large_ = 0;          // records that are not small
  std::size_t chosen_before_ = 0;  // records of the last group commit; the next is much like it
};

}  // namespace kronika::wal
