// See payload_writer.h.
#include "wal/journal/payload_writer.h"

#include <algorithm>
#include <utility>

namespace kronika::wal {
namespace {

constexpr std::size_t kRunsAtOnce = 4;
constexpr std::size_t kRunBytesMax = 8 << 20;
// Larger waves share more, but leave fewer of a producer's batches to the runs that wait.
constexpr std::size_t kWaveRuns = 16;
constexpr std::size_t kWaveBytes = 4 << 20;
// A run may wait for its partition's checkpoint. After this time the others go on without it.
constexpr Duration kWaveWaitMax = std::chrono::milliseconds(250);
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

void PayloadWriter::SetSmallRuns(bool small_runs) {
  const bool ends = std::exchange(small_runs_, small_runs) && !small_runs;
  while (ends && !waiting_.empty()) ReleaseOldest();
}

void PayloadWriter::FindRuns() {
  if (wave_.empty()) {
    for (const GroupId group : std::exchange(written_, {})) Release(group);
  }
  if (!sink_ || (paused_until_ != Instant() && space_.loop.Now() < paused_until_)) return;
  for (const GroupId group : queue_.HoldRuns(small_runs_ ? 1 : space_.options.run_bytes_min)) {
    runs_.try_emplace(group);
    waiting_.push_back({group, space_.loop.Now()});
  }
  StartWaiting();
}

void PayloadWriter::StartWaiting() {
  while (!waiting_.empty() && space_.loop.Now() - waiting_.front().since > kRunWaitMax)
    ReleaseOldest();
  if (small_runs_) return StartWave();
  while (!waiting_.empty() && started() < kRunsAtOnce) StartOldest();
}

void PayloadWriter::StartWave() {
  // Where most of the last wave is late, the disk is slow, and more runs would only time out.
  if (!wave_.empty() || started() > kWaveRuns / 2) return;
  std::size_t bytes = 0;
  while (!waiting_.empty() && wave_.size() < kWaveRuns && bytes < kWaveBytes) {
    const GroupId group = waiting_.front().group;
    const std::size_t taken = StartOldest();
    if (taken > 0) wave_.push_back(group);
    bytes += taken;
  }
  if (wave_.empty()) return;
  space_.loop.Cancel(wave_timer_);
  wave_timer_ = space_.loop.RunAfter(kWaveWaitMax, space_.Guard([this] {
    wave_.clear();
    wake_();
  }));
}

void PayloadWriter::ReleaseOldest() {
  const GroupId group = waiting_.front().group;
  waiting_.pop_front();
  runs_.erase(group);
  // The writes behind its first one would begin a run again, and wait anew.
  for (QueuedWrite& write : queue_.held(group)) write.run = RunState::kNone;
  queue_.Release(group);
}

// The run begins with the group's held write, and takes those that have come since.
std::size_t PayloadWriter::StartOldest() {
  const GroupId group = waiting_.front().group;
  waiting_.pop_front();
  PayloadRun run{.group = group};
  for (QueuedWrite& write : queue_.held(group)) {
    if (run.bytes >= kRunBytesMax) break;
    write.run = RunState::kHeld;
    if (run.bytes == 0) {
      run.first =
          std::ranges::find(write.records, RecordKind::kEntry, &JournalRecord::kind)->entry.index;
    }
    run.last = write.records.back().entry.index;
    run.last_term = write.records.back().entry.term;
    run.bytes += write.run_bytes;
  }
  run.small = run.bytes < space_.options.run_bytes_min;
  const std::uint64_t number = ++last_number_;
  auto written = space_.Guard([this, group, number](const Result<RunReferences>& references) {
    OnWritten(group, number, references);
  });
  if (!sink_(run, std::move(written))) {
    runs_.erase(group);
    queue_.Release(group);
    return 0;
  }
  auto give_up = space_.Guard([this] {
    ReleaseAll();
    ++timeouts_;
    paused_until_ = space_.loop.Now() + kPauseAfterTimeout;
    wake_();
  });
  runs_[group] = Writing{number, space_.loop.RunAfter(space_.options.run_timeout, give_up)};
  return run.bytes;
}

void PayloadWriter::OnWritten(GroupId group, std::uint64_t number,
                              const Result<RunReferences>& references) {
  if (references) paused_until_ = {};  // the disk was only slow
  const auto run = runs_.find(group);
  if (run == runs_.end() || !run->second || run->second->number != number) return;
  space_.loop.Cancel(run->second->timeout);
  for (QueuedWrite& write : queue_.held(group)) {
    if (references && write.run == RunState::kHeld) Refer(write, *references);
  }
  written_.push_back(group);
  std::erase(wave_, group);
  if (!wave_.empty()) return;
  FindRuns();
  wake_();
}

void PayloadWriter::Release(GroupId group) {
  const auto run = runs_.find(group);
  if (run == runs_.end()) return;
  if (run->second) {
    space_.loop.Cancel(run->second->timeout);
    std::erase(wave_, group);
    std::erase(written_, group);
  } else {
    std::erase_if(waiting_, [group](const Waiting& each) { return each.group == group; });
  }
  runs_.erase(run);
  queue_.Release(group);
}

void PayloadWriter::ReleaseAll() {
  while (!waiting_.empty()) ReleaseOldest();
  while (!runs_.empty()) Release(runs_.begin()->first);
}

}  // namespace kronika::wal
