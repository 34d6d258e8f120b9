// See payload_writer.h.
#include "wal/journal/payload_writer.h"

#include <algorithm>
#include <unordered_map>

namespace kronika::wal {
namespace {

constexpr std::size_t kRunsAtOnce = 4;
constexpr std::size_t kRunBytesMax = 8 << 20;
// For the runs before it. Well below the timeout of a producer's request.
constexpr Duration kRunWaitMax = std::chrono::seconds(3);
// Else each group in turn would wait for a disk that hangs.
constexpr Duration kPauseAfterTimeout = std::chrono::seconds(10);

void Refer(QueuedWrite& write, const RunReferences& references) {
  for (JournalRecord& record : write.records) {
    const auto found = references.find(record.entry.index);
    if (found == references.end() || !IsShorterThanPayload(found->second)) continue;
    record.entry.reference = std::make_shared<PayloadReference>(found->second);
    record.entry.payload = {};
  }
}

}  // namespace

void PayloadWriter::SetSink(PayloadSink sink) {
  sink_ = std::move(sink);
  ReleaseAll();
}

void PayloadWriter::FindRuns() {
  const std::size_t bytes_min = space_.options.run_bytes_min;
  if (!sink_ || (queue_.ordinary_bytes() < bytes_min && waiting_.empty())) return;
  if (space_.loop.Now() < paused_until_) return;
  // Of each group the writes behind the last one that cannot wait.
  struct Suffix {
    QueuedWrite* first = nullptr;
    std::size_t bytes = 0;
  };
  std::unordered_map<std::uint32_t, Suffix> suffixes;
  for (QueuedWrite& write : queue_.writes()) {
    if (write.priority == WritePriority::kRewrite) continue;
    if (write.run != RunState::kMayJoin || write.next > 0) {
      suffixes.erase(write.group.value);
    } else if (write.run_bytes > 0) {
      suffixes.try_emplace(write.group.value, &write).first->second.bytes += write.run_bytes;
    }
  }
  std::erase_if(suffixes, [&](const auto& item) { return item.second.bytes < bytes_min; });
  for (QueuedWrite& write : queue_.writes()) {
    if (suffixes.empty()) break;
    const auto found = suffixes.find(write.group.value);
    if (found == suffixes.end() || found->second.first != &write) continue;
    suffixes.erase(found);
    if (!runs_.try_emplace(write.group).second) continue;
    write.run = RunState::kHeld;
    waiting_.push_back({write.group, space_.loop.Now()});
  }
  StartWaiting();
}

void PayloadWriter::StartWaiting() {
  while (!waiting_.empty() && space_.loop.Now() - waiting_.front().since > kRunWaitMax) {
    const GroupId group = waiting_.front().group;
    Release(group);
    // The writes behind its first one would begin a run again, and wait anew.
    for (QueuedWrite& write : queue_.writes()) {
      if (write.group == group) write.run = RunState::kNone;
    }
  }
  while (!waiting_.empty() && runs_.size() - waiting_.size() < kRunsAtOnce) {
    const GroupId group = waiting_.front().group;
    waiting_.pop_front();
    Start(group);
  }
}

// The run begins with the group's held write, and takes those that have come since.
void PayloadWriter::Start(GroupId group) {
  PayloadRun run{.group = group};
  for (QueuedWrite& write : queue_.writes()) {
    if (write.group != group || write.priority == WritePriority::kRewrite) continue;
    if (run.bytes == 0 && write.run != RunState::kHeld) continue;
    if (run.bytes >= kRunBytesMax || write.run == RunState::kNone) break;
    write.run = RunState::kHeld;
    if (run.bytes == 0) {
      run.first =
          std::ranges::find(write.records, RecordKind::kEntry, &JournalRecord::kind)->entry.index;
    }
    run.last = write.records.back().entry.index;
    run.last_term = write.records.back().entry.term;
    run.bytes += write.run_bytes;
  }
  const std::uint64_t number = ++last_number_;
  auto written = space_.Guard([this, group, number](const Result<RunReferences>& references) {
    OnWritten(group, number, references);
  });
  if (!sink_(run, std::move(written))) return Release(group);
  auto give_up = space_.Guard([this] {
    ReleaseAll();
    ++timeouts_;
    paused_until_ = space_.loop.Now() + kPauseAfterTimeout;
    wake_();
  });
  runs_[group] = Writing{number, space_.loop.RunAfter(space_.options.run_timeout, give_up)};
}

void PayloadWriter::OnWritten(GroupId group, std::uint64_t number,
                              const Result<RunReferences>& references) {
  if (references) paused_until_ = {};  // the disk was only slow
  const auto run = runs_.find(group);
  if (run == runs_.end() || !run->second || run->second->number != number) return;
  for (QueuedWrite& write : queue_.writes()) {
    if (references && write.group == group && write.run == RunState::kHeld)
      Refer(write, *references);
  }
  Release(group);
  FindRuns();
  wake_();
}

void PayloadWriter::Release(GroupId group) {
  const auto run = runs_.find(group);
  if (run == runs_.end()) return;
  if (run->second) space_.loop.Cancel(run->second->timeout);
  runs_.erase(run);
  std::erase_if(waiting_, [group](const Waiting& each) { return each.group == group; });
  for (QueuedWrite& write : queue_.writes()) {
    if (write.group == group && write.run == RunState::kHeld) write.run = RunState::kNone;
  }
}

void PayloadWriter::ReleaseAll() {
  while (!runs_.empty()) Release(runs_.begin()->first);
}

}  // namespace kronika::wal
