// See run_policy.h.
#include "wal/journal/run_policy.h"

#include <algorithm>

namespace kronika::wal {
namespace {

// Segments are written behind in bursts, so a single period says little about the baseline.
constexpr std::size_t kBaselinePeriods = 3;
constexpr double kStalledShareOfEach = 0.35;
constexpr double kStalledShareOfAll = 0.55;
// A trial often begins in a dip, such as a checkpoint. It has to beat the longer average too.
constexpr double kAverageDecay = 0.9;
constexpr Duration kBaselineGapMax = std::chrono::seconds(2);  // a longer period was idle

// A partition's first run also writes the batches that only the journal had so far.
constexpr double kTrialCredit = 2.25;
constexpr double kTrialCreditMax = 4;
// The rates, relative to the baseline, at which the credit stays level. A broker whose peers have
// not switched yet runs at its baseline, and so waits over ten seconds for them.
constexpr double kGainWithBacklog = 1.1;
constexpr double kGainWithoutBacklog = 0.85;
// The start of a trial, here or on a peer, almost stops the rate for up to three seconds.
constexpr double kLossMax = 0.25;
// Writing once cannot gain this much: the baseline was taken during a passing stall.
constexpr double kGainImplausible = 3;

// Segments refuse small runs until a checkpoint has stored their manifests.
constexpr Duration kRefusedTrialMax = std::chrono::seconds(30);
constexpr Duration kBaselineLifetime = std::chrono::minutes(10);
constexpr Duration kTrialBackoffMin = std::chrono::seconds(10);
constexpr Duration kTrialBackoffMax = std::chrono::minutes(10);

}  // namespace

double LoadPeriod::bytes_per_second() const {
  return static_cast<double>(bytes) / std::chrono::duration<double>(length).count();
}

void RunPolicy::Observe(const LoadPeriod& period) {
  age_ += period.length;
  small_runs_ ? JudgeTrial(period) : StartTrialIfStalled(period);
}

void RunPolicy::StartTrialIfStalled(const LoadPeriod& period) {
  average_weight_ *= kAverageDecay;
  if (period.backlogged > period.length / 2) {
    average_weight_ += 1;
    average_ += (period.bytes_per_second() - average_) / average_weight_;
  }
  if (period.length > kBaselineGapMax) average_ = average_weight_ = 0;
  if (period.stalled < period.length * kStalledShareOfEach) return stalled_.clear();
  if (stalled_.size() == kBaselinePeriods) stalled_.erase(stalled_.begin());
  stalled_.push_back(period);
  if (stalled_.size() < kBaselinePeriods || age_ < backoff_) return;
  LoadPeriod all;
  for (const LoadPeriod& each : stalled_) {
    all.length += each.length;
    all.stalled += each.stalled;
    all.bytes += each.bytes;
    all.bytes_eligible += each.bytes_eligible;
  }
  if (all.stalled < all.length * kStalledShareOfAll || all.bytes_eligible <= all.bytes / 2) return;
  // At the start of a burst the journal has the disk to itself, as segments are written later.
  all.length -= stalled_.front().length;
  all.bytes -= stalled_.front().bytes;
  baseline_ = std::max(all.bytes_per_second(), average_weight_ > kBaselinePeriods ? average_ : 0);
  stalled_.clear();
  small_runs_ = true;
  credit_ = kTrialCredit;
  proven_ = false;
  age_ = {};
}

void RunPolicy::JudgeTrial(const LoadPeriod& period) {
  const bool backlog = period.backlogged > period.length / 2;
  const bool refused = period.bytes_referenced <= period.bytes / 10;
  if (backlog && refused && age_ < kRefusedTrialMax) return;
  const double gain = period.bytes_per_second() / baseline_;
  const double surplus =
      backlog ? std::max(gain - kGainWithBacklog, -kLossMax) : gain - kGainWithoutBacklog;
  credit_ += surplus * std::chrono::duration<double>(period.length).count();
  proven_ = proven_ || credit_ >= kTrialCreditMax;
  credit_ = std::min(credit_, kTrialCreditMax);
  const bool outdated = age_ >= kBaselineLifetime || (!backlog && gain > kGainImplausible);
  if (credit_ > 0 && !outdated) return;
  small_runs_ = false;
  age_ = {};
  if (proven_) {
    backoff_ = {};
  } else if (period.backlogged > period.length * 0.9) {  // otherwise the load has merely ended
    backoff_ = std::clamp(3 * backoff_, kTrialBackoffMin, kTrialBackoffMax);
  }
}

}  // namespace kronika::wal
