// See heavy_checks.h.
#include "broker/partition/waiting/heavy_checks.h"

#include <algorithm>
#include <utility>

#include "base/precise_clock.h"

namespace kronika::broker {
namespace {

constexpr Duration kHeavyTimeoutMin = std::chrono::seconds(1);
constexpr Duration kRetryHeavyTurn = std::chrono::milliseconds(5);
// About what a waiting batch keeps in memory beside its bytes.
constexpr std::size_t kHeavyOverheadBytes = 1024;

}  // namespace

HeavyChecks::~HeavyChecks() {
  if (!jobs_.empty()) *jobs_.front().cancelled = true;
}

void HeavyChecks::Add(Check check) {
  if (waiting_bytes_ >= kWaitingBytesMax) {
    return check.done(Fail(ErrorCode::kBusy,
                           "the leader is overloaded: too many batches wait to be decompressed"));
  }
  check.bytes += kHeavyOverheadBytes;
  waiting_bytes_ += check.bytes;
  if (check.work) {
    jobs_.push_back({.deadline = scope_.Now() + std::max(check.timeout, kHeavyTimeoutMin)});
    last_of_[check.partition] = &jobs_.back();
    if (jobs_.size() == 1) scope_.Post([this] { RunFirst(); });
  }
  last_of_.at(check.partition)->checks.push_back(std::move(check));
}

void HeavyChecks::RunFirst() {
  Job& job = jobs_.front();
  if (scope_.Now() >= job.deadline) {
    *job.cancelled = true;
    return FinishFirst();
  }
  if (!running_.TryTake({.jobs = 1}, {.jobs = 1}))
    return running_.RetryAfter(kRetryHeavyTurn, [this] { RunFirst(); });
  const TimerId timer = scope_.RunAt(job.deadline, [&job] { *job.cancelled = true; });
  const auto took = std::make_shared<Duration>();
  auto work = [work = job.checks.front().work, cancelled = job.cancelled, took] {
    const Instant start = PreciseNow();
    work(*cancelled);
    *took = PreciseNow() - start;
  };
  scope_.Background(std::move(work), [this, &job, timer, took] {
    scope_.Cancel(timer);
    running_.Release({.jobs = 1});
    if (const auto& charge = job.checks.front().charge_work) charge(*took);
    FinishFirst();
  });
}

// The job leaves only when all of it is answered: a batch that comes meanwhile stays behind it.
void HeavyChecks::FinishFirst() {
  Job& job = jobs_.front();
  const GroupId partition = job.checks.front().partition;
  Status checked;
  if (*job.cancelled)
    checked = Fail(ErrorCode::kBusy, "a batch was not decompressed within its request's timeout");
  for (std::size_t i = 0; i < job.checks.size(); ++i) {
    Check check = std::move(job.checks[i]);
    waiting_bytes_ -= check.bytes;
    check.done(checked);
  }
  if (last_of_.at(partition) == &job) last_of_.erase(partition);
  jobs_.pop_front();
  if (!jobs_.empty()) scope_.Post([this] { RunFirst(); });
}

}  // namespace kronika::broker
