// See heavy_reads.h.
#include "wal/heavy_reads.h"

#include <algorithm>
#include <utility>

#include "base/precise_clock.h"

namespace kronika::wal {
namespace {

constexpr Duration kHeavyTimeoutMin = std::chrono::seconds(1);
constexpr Duration kRetryHeavyTurn = std::chrono::milliseconds(5);
// About what a waiting batch keeps in memory beside its bytes.
constexpr std::size_t kHeavyOverheadBytes = 1024;

}  // namespace

HeavyReads::~HeavyReads() {
  if (!jobs_.empty()) *jobs_.front().cancelled = true;
}

void HeavyReads::Add(Task task) {
  if (waiting_bytes_ >= kWaitingBytesMax) {
    return task.done(Fail(ErrorCode::kBusy, "too many batches are waiting to be decompressed"));
  }
  task.bytes += kHeavyOverheadBytes;
  waiting_bytes_ += task.bytes;
  if (task.work) {
    jobs_.push_back({.deadline = scope_.Now() + std::max(task.timeout, kHeavyTimeoutMin)});
    last_of_[task.partition] = &jobs_.back();
    if (jobs_.size() == 1) scope_.Post([this] { RunFirst(); });
  }
  last_of_.at(task.partition)->tasks.push_back(std::move(task));
}

void HeavyReads::RunFirst() {
  Job& job = jobs_.front();
  if (scope_.Now() >= job.deadline) {
    *job.cancelled = true;
    return FinishFirst();
  }
  if (!running_.TryTake({.jobs = 1}, {.jobs = 1}))
    return running_.RetryAfter(kRetryHeavyTurn, [this] { RunFirst(); });
  const TimerId timer = scope_.RunAt(job.deadline, [&job] { *job.cancelled = true; });
  const auto took = std::make_shared<Duration>();
  auto work = [work = job.tasks.front().work, cancelled = job.cancelled, took] {
    const Instant start = PreciseNow();
    work(*cancelled);
    *took = PreciseNow() - start;
  };
  scope_.Background(std::move(work), [this, &job, timer, took] {
    scope_.Cancel(timer);
    running_.Release({.jobs = 1});
    if (const auto& charge = job.tasks.front().charge_work) charge(*took);
    FinishFirst();
  });
}

// The job leaves only when all of it is answered: a batch that comes meanwhile stays behind it.
void HeavyReads::FinishFirst() {
  Job& job = jobs_.front();
  const GroupId partition = job.tasks.front().partition;
  Status checked;
  if (*job.cancelled)
    checked = Fail(ErrorCode::kBusy, "a batch was not decompressed within its request's timeout");
  for (std::size_t i = 0; i < job.tasks.size(); ++i) {
    Task task = std::move(job.tasks[i]);
    waiting_bytes_ -= task.bytes;
    task.done(checked);
  }
  if (last_of_.at(partition) == &job) last_of_.erase(partition);
  jobs_.pop_front();
  if (!jobs_.empty()) scope_.Post([this] { RunFirst(); });
}

}  // namespace kronika::wal
