#include "wal/journal/write_queue.h"

#include <algorithm>
#include <set>
#include <unordered_map>
#include <utility>

namespace kronika::wal {
namespace {

constexpr std::size_t kReadyCapacityKept = 8192;

std::size_t RecordBytesOf(const QueuedWrite& write) {
  std::size_t bytes = 0;
  for (const JournalRecord& record : write.records) bytes += record.size();
  return bytes;
}

// Cuts off the records of an append up to the entry that reaches `bytes`, unless that is the last.
std::optional<QueuedWrite> SplitAppend(QueuedWrite& write, std::size_t bytes) {
  std::size_t taken = 0;
  auto end = write.records.begin();
  for (bool enough = false; !enough && end != write.records.end(); ++end) {
    taken += end->size();
    enough = taken >= bytes && end->kind == RecordKind::kEntry;
  }
  if (end == write.records.end()) return std::nullopt;
  QueuedWrite head{.group = write.group,
                   .ticket = write.ticket,
                   .priority = write.priority,
                   .run = write.run,
                   .run_bytes = std::min(write.run_bytes, taken),
                   .done = [](const Status&) {}};
  head.records.assign(std::move_iterator(write.records.begin()), std::move_iterator(end));
  write.records.erase(write.records.begin(), end);
  write.run_bytes -= head.run_bytes;
  return head;
}

}  // namespace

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
  std::vector<QueuedWrite> left;
  left.reserve(ready_.size() + 1);
  for (QueuedWrite& write : ready_) {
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
  ready_ = std::move(left);
  size_ -= dones.size();
  if (dones.empty()) return;
  dones.push_back(std::move(removal.done));
  removal.done = [dones = std::move(dones)](const Status& status) mutable {
    for (Done<void>& done : dones) done(status);
  };
}

void WriteQueue::Push(QueuedWrite write) {
  const bool appends = write.run == RunState::kMayJoin;
  if (!appends && write.priority != WritePriority::kRewrite) ResumeGroup(write.group);
  const bool removes = !write.records.empty() && write.records.front().kind == RecordKind::kRemoved;
  if (removes) Supersede(write);
  CountLeft(write, true);
  ++size_;
  if (!appends || !defers_) return Enqueue(std::move(write));
  deferred_bytes_ += RecordBytesOf(write);
  deferred_order_.push_back(write.group);
  deferred_[deferred_order_.back()].push_back(std::move(write));
}

void WriteQueue::Enqueue(QueuedWrite&& write) {
  const auto held = held_.find(write.group);
  if (held != held_.end() && write.priority != WritePriority::kRewrite)
    return held->second.push_back(std::move(write));
  if (write.run == RunState::kMayJoin && write.run_bytes > 0) may_have_runs_ = true;
  ready_.push_back(std::move(write));
}

void WriteQueue::DeferAppends(bool defer) {
  defers_ = defer;
  if (!defer) ResumeDeferred(SIZE_MAX);
}

std::size_t WriteQueue::ResumeDeferred(std::size_t bytes) {
  std::size_t resumed = 0;
  while (resumed < bytes && !deferred_order_.empty()) {
    if (const auto found = deferred_.find(deferred_order_.front()); found != deferred_.end()) {
      Queue<QueuedWrite>& writes = found->second;
      if (auto head = SplitAppend(writes.front(), bytes - resumed)) {
        ++size_;
        resumed += RecordBytesOf(*head);
        Enqueue(std::move(*head));
        break;
      }
      resumed += RecordBytesOf(writes.front());
      Enqueue(std::move(writes.front()));
      writes.pop_front();
      if (writes.empty()) deferred_.erase(found);
    }
    deferred_order_.pop_front();
  }
  deferred_bytes_ -= resumed;
  return resumed;
}

void WriteQueue::ResumeGroup(GroupId group) {
  const auto writes = deferred_.extract(group);
  if (!writes) return;
  for (QueuedWrite& write : writes.mapped()) {
    deferred_bytes_ -= RecordBytesOf(write);
    Enqueue(std::move(write));
  }
  if (deferred_.empty()) deferred_order_.clear();
}

std::vector<GroupId> WriteQueue::HoldRuns(std::size_t bytes_min) {
  if (ordinary_bytes_ < bytes_min || !std::exchange(may_have_runs_, false)) return {};
  // Of each group the writes behind the last one that cannot wait.
  struct Suffix {
    std::size_t first = 0;
    std::size_t bytes = 0;
  };
  std::unordered_map<std::uint32_t, Suffix> suffixes;
  for (std::size_t i = 0; i < ready_.size(); ++i) {
    const QueuedWrite& write = ready_[i];
    if (write.priority == WritePriority::kRewrite) continue;
    if (write.run != RunState::kMayJoin || write.next > 0) {
      suffixes.erase(write.group.value);
    } else if (write.run_bytes > 0 && !held_.contains(write.group)) {
      suffixes.try_emplace(write.group.value, Suffix{i}).first->second.bytes += write.run_bytes;
    }
  }
  std::erase_if(suffixes, [&](const auto& item) { return item.second.bytes < bytes_min; });
  if (suffixes.empty()) return {};
  std::vector<GroupId> groups;
  std::vector<QueuedWrite> writes = std::exchange(ready_, {});
  ready_.reserve(writes.size());
  for (std::size_t i = 0; i < writes.size(); ++i) {
    QueuedWrite& write = writes[i];
    const auto suffix = suffixes.find(write.group.value);
    const bool joins = suffix != suffixes.end() && i >= suffix->second.first &&
                       write.priority != WritePriority::kRewrite;
    if (joins && i == suffix->second.first) {
      write.run = RunState::kHeld;
      groups.push_back(write.group);
    }
    std::vector<QueuedWrite>& target = joins ? held_[write.group] : ready_;
    target.push_back(std::move(write));
  }
  return groups;
}

void WriteQueue::Release(GroupId group) {
  const auto writes = held_.extract(group);
  if (!writes) return;
  for (QueuedWrite& write : writes.mapped()) {
    if (write.run == RunState::kHeld) write.run = RunState::kNone;
    Enqueue(std::move(write));
  }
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
  if (ready_.empty()) return chosen;
  // Most writes have a hard state and one entry.
  const std::size_t writes = std::min(ready_.size(), kReadyCapacityKept);
  chosen.records.reserve(std::max(2 * writes, chosen_before_));
  chosen.meanings.reserve(chosen.records.capacity());
  chosen.dones.reserve(writes);
  CommitSize size;
  std::set<GroupId> blocked;
  auto next = ready_.begin();
  auto left_end = next;
  // A write that joins one of a lower priority has to fit into the room of that priority.
  WritePriority lowest = WritePriority::kRewrite;
  bool full = false;
  for (; next != ready_.end() && !full; ++next) {
    QueuedWrite& write = *next;
    const WritePriority priority = write.priority;
    const bool waits = priority != WritePriority::kRewrite && blocked.contains(write.group);
    const Limit limit{.of_several = room.For(std::min(lowest, priority)),
                      .of_one = room.ForOne(priority)};
    const std::size_t before = chosen.records.size();
    if (!waits && TakeRecords(write, limit, size, chosen)) {
      chosen.dones.push_back(std::move(write.done));
    } else {
      // Behind a write that does not fit, only one of a higher priority could still go.
      full = !waits && limit.of_several == room.For(WritePriority::kRewrite);
      blocked.insert(write.group);
      if (left_end != next) *left_end = std::move(write);
      ++left_end;
    }
    if (chosen.records.size() > before) lowest = std::min(lowest, priority);
  }
  ready_.erase(left_end, next);
  if (ready_.empty() && ready_.capacity() > kReadyCapacityKept) ready_ = std::vector<QueuedWrite>();
  size_ -= chosen.dones.size();
  if (!chosen.records.empty()) chosen_before_ = chosen.records.size();
  return chosen;
}

std::vector<Done<void>> WriteQueue::TakeAll() {
  std::vector<Done<void>> dones;
  ResumeDeferred(SIZE_MAX);
  for (QueuedWrite& write : ready_) dones.push_back(std::move(write.done));
  ready_.clear();
  size_ = ordinary_bytes_ = large_ = 0;
  return dones;
}

}  // namespace kronika::wal
