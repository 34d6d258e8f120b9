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
// 4. Appends may be set aside by group, where Choose() does not walk them: deferred by a rate limit
//    (commit_pacer.h), or held for a run (payload_writer.h). A group's oldest writes are ready, the
//    next ones held and the newest deferred.
#pragma once

#include <algorithm>
#include <array>
#include <deque>
#include <functional>
#include <map>
#include <vector>

#include "base/queue.h"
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

  // While the group is held, only appends that may join a run and moved entries are allowed.
  void Push(QueuedWrite write);
  std::size_t size() const { return size_; }

  // False resumes all that are deferred.
  void DeferAppends(bool defer);
  // Resumes the oldest deferred entries until `bytes` are reached. Returns their size.
  std::size_t ResumeDeferred(std::size_t bytes);
  std::size_t deferred_bytes() const { return deferred_bytes_; }

  // Holds each group whose last ready writes make a run of `bytes_min`. Returns them, oldest first.
  std::vector<GroupId> HoldRuns(std::size_t bytes_min);
  // The writes of a held group. Who changes a record keeps its size().
  std::vector<QueuedWrite>& held(GroupId group) { return held_.at(group); }
  // Makes them ready. Those that were part of the run join no other.
  void Release(GroupId group);

  // Of ordinary writes that wait; large entries count twice.
  std::size_t ordinary_bytes() const { return ordinary_bytes_; }
  bool has_large() const { return large_ > 0; }
  // Takes what fits into one group commit of `room`.
  ChosenWrites Choose(const QueueRoom& room);
  // Takes everything, for a failure. No group may be held.
  std::vector<Done<void>> TakeAll();

 private:
  struct Limit {
    std::size_t of_several = 0, of_one = 0;
  };
  void Enqueue(QueuedWrite&& write);
  void ResumeGroup(GroupId group);
  void Supersede(QueuedWrite& removal);
  bool TakeRecords(QueuedWrite& write, Limit limit, CommitSize& size, ChosenWrites& chosen);
  void Count(const QueuedWrite& write, const JournalRecord& record, bool add);
  void CountLeft(const QueuedWrite& write, bool add);

  std::size_t small_bytes_max_;
  std::vector<QueuedWrite> ready_;
  std::map<GroupId, std::vector<QueuedWrite>> held_;
  std::map<GroupId, Queue<QueuedWrite>> deferred_;  // none is empty
  std::deque<GroupId> deferred_order_;  // one per deferred write; ResumeGroup() leaves surplus ones
  bool defers_ = false;
  bool may_have_runs_ = false;  // a write that counts for a run became ready since HoldRuns()
  std::size_t size_ = 0;
  std::size_t deferred_bytes_ = 0;
  std::size_t ordinary_bytes_ = 0;
  std::size_t large_ = 0;          // records that are not small
  std::size_t chosen_before_ = 0;  // records of the last group commit; the next is much like it
};

}  // namespace kronika::wal
