// See install_pace.h.
#include "raft/snapshot/install_pace.h"

#include <algorithm>
#include <chrono>
#include <utility>

namespace kronika::raft {
namespace {

using Seconds = std::chrono::duration<double>;

constexpr double kShareOfTime = 0.1;
constexpr double kLowPriorityShareOfTime = 0.05;
constexpr double kRateMin = 32 << 20;
constexpr double kLowPriorityRateMin = 4 << 20;
constexpr double kTimesWrittenMin = 1.5;
constexpr double kFading = 15.0 / 16;
constexpr Duration kIdleAfter = std::chrono::seconds(1);
constexpr Duration kSampleEvery = std::chrono::seconds(1);
// What a pause saves up.
constexpr Seconds kSavedMax = std::chrono::milliseconds(2);
// The rate may have changed by then.
constexpr Seconds kWaitMax = std::chrono::milliseconds(100);

}  // namespace

Duration InstallPace::Wait(Demand demand, Instant now) {
  MeasureWrites(demand.written, now);
  const Seconds passed = now - std::exchange(budget_at_, now);
  const auto rate = Rate(demand, now);
  const double earned = rate.value_or(0) * passed.count();
  // A chunk that waited is owed its time, however late a busy loop comes back to it.
  const double most = std::max(budget_, rate.value_or(0) * (waits_ ? kWaitMax : kSavedMax).count());
  budget_ = rate ? std::min(budget_ + earned, most) : 0;
  waits_ = budget_ < 0;
  if (!waits_) return Duration::zero();
  return std::chrono::ceil<Duration>(std::min(Seconds((1 - budget_) / *rate), kWaitMax));
}

void InstallPace::OnSent(std::size_t bytes) {
  budget_ -= static_cast<double>(bytes);
}

void InstallPace::OnAnswered(std::size_t bytes, Duration took) {
  fastest_answer_ = std::min(took, fastest_answer_.value_or(took));
  if (bytes == 0) return;
  busy_seconds_ = busy_seconds_ * kFading + Seconds(took - *fastest_answer_).count();
  busy_bytes_ = busy_bytes_ * kFading + static_cast<double>(bytes);
}

// At first producers are taken to be there.
void InstallPace::MeasureWrites(std::uint64_t written, Instant now) {
  const Sample sample{now, written};
  if (!last_write_ || last_write_->written != written) last_write_ = sample;
  if (!newer_) older_ = newer_ = sample;
  if (now - newer_->at >= kSampleEvery) older_ = std::exchange(newer_, sample);
  const Seconds span = std::max(now - older_->at, kSampleEvery);
  written_per_second_ = static_cast<double>(written - older_->written) / span.count();
}

std::optional<double> InstallPace::Rate(Demand demand, Instant now) const {
  if (demand.rate > 0) return static_cast<double>(demand.rate);
  if (now - last_write_->at >= kIdleAfter) return std::nullopt;
  const double of_time = demand.low_priority ? kLowPriorityShareOfTime : kShareOfTime;
  const double share = busy_seconds_ > 0 ? of_time * busy_bytes_ / busy_seconds_ : 0;
  const double fixed = demand.low_priority ? kLowPriorityRateMin : kRateMin;
  return std::max(share, fixed + (kTimesWrittenMin * written_per_second_));
}

}  // namespace kronika::raft
