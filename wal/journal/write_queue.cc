#include "wal/journal/write_queue.h"

#include <algorithm>
#include <set>

namespace kronika::wal {

void WriteQueue::Count(const QueuedWrite& write, const JournalRecord& record, bool add) {
  const bool large = record.size() > small_bytes_max_;
  const std::size_t bytes = large ? 2 * record.size() : record.size();
  if (write.priority == WritePriority::kOrdinary) ordinary_bytes_ += add ? bytes : -bytes;
  if (large) large_ += add ? 1 : -1;
}

void WriteQueue::CountLeft(const QueuedWrite& write, bool add) {
  for (std::size_t i = write.next; i < write.records.size(); ++i)
    Count(write, write.records[i], add);
}

// What a removal makes void need not be written: it is done with the removal, and entries of the
// group that were to be moved at once. The removal would else wait behind them for room that only a
// checkpoint makes, and the checkpoint for the removal.
void WriteQueue::Supersede(QueuedWrite& removal) {
  std::vector<Done<void>> dones;
  std::deque<QueuedWrite> left;
  for (QueuedWrite& write : writes_) {
    if (write.group != removal.group) {
      left.push_back(std::move(write));
    } else if (write.priority == WritePriority::kRewrite) {
      CountLeft(write, false);
      left.push_back({.priority = WritePriority::kRewrite, .done = std::move(write.done)});
    } else {
      CountLeft(write, false);
      dones.push_back(std::move(write.done));
    }
  }
  writes_ = std::move(left);
  if (dones.empty()) return;
  dones.push_back(std::move(removal.done));
  removal.done = [dones = std::move(dones)](const Status& status) mutable {
    for (Done<void>& done : dones) done(status);
  };
}

void WriteQueue::Push(QueuedWrite write) {
  const bool removes = !write.records.empty() && write.records.front().kind == RecordKind::kRemoved;
  if (removes) Supersede(write);
  CountLeft(write, true);
  writes_.push_back(std::move(write));
}

// Takes the records of `write` that fit; false if some are left.
bool WriteQueue::TakeRecords(QueuedWrite& write, Limit limit, CommitSize& size,
                             ChosenWrites& chosen) {
  for (; write.next < write.records.size(); ++write.next) {
    JournalRecord& record = write.records[write.next];
    CommitSize with = size;
    with.Add(record);
    // A hard state may speak of entries that the cut behind it makes room for: never one alone.
    const bool paired = record.kind == RecordKind::kHardState &&
                        write.next + 1 < write.records.size() &&
                        write.records[write.next + 1].kind == RecordKind::kTruncateFrom;
    if (paired) with.Add(write.records[write.next + 1]);
    if (with.BytesMax() > (size.records() == 0 ? limit.of_one : limit.of_several)) return false;
    size.Add(record);
    Count(write, record, false);
    ChosenRecord meaning{.ticket = write.ticket};
    if (!write.moved_from.empty()) meaning.moved_from = write.moved_from[write.next];
    chosen.meanings.push_back(meaning);
    chosen.records.push_back(std::move(record));
  }
  return true;
}

ChosenWrites WriteQueue::Choose(const QueueRoom& room) {
  ChosenWrites chosen;
  chosen.records.reserve(chosen_before_);
  chosen.meanings.reserve(chosen_before_);
  CommitSize size;
  std::set<GroupId> held;
  std::deque<QueuedWrite> left;
  // A write that joins one of a lower priority has to fit into the room of that priority.
  WritePriority lowest = WritePriority::kRewrite;
  bool full = false;
  while (!writes_.empty() && !full) {
    QueuedWrite write = std::move(writes_.front());
    writes_.pop_front();
    const WritePriority priority = write.priority;
    const bool waits = write.run == RunState::kHeld ||
                       (priority != WritePriority::kRewrite && held.contains(write.group));
    const Limit limit{.of_several = room.For(std::min(lowest, priority)),
                      .of_one = room.ForOne(priority)};
    const std::size_t before = chosen.records.size();
    if (!waits && TakeRecords(write, limit, size, chosen)) {
      chosen.dones.push_back(std::move(write.done));
    } else {
      // Behind a write that does not fit, only one of a higher priority could still go.
      full = !waits && limit.of_several == room.For(WritePriority::kRewrite);
      held.insert(write.group);
      left.push_back(std::move(write));
    }
    if (chosen.records.size() > before) lowest = std::min(lowest, priority);
  }
  for (; !left.empty(); left.pop_back()) writes_.push_front(std::move(left.back()));
  if (!chosen.records.empty()) chosen_before_ = chosen.records.size();
  return chosen;
}

std::vector<Done<void>> WriteQueue::TakeAll() {
  std::vector<Done<void>> dones;
  for (QueuedWrite& write : writes_) dones.push_back(std::move(write.done));
  writes_.clear();
  ordinary_bytes_ = large_ = 0;
  return dones;
}

}  // namespace kronika::wal
