#include "base/disk/background_rate.h"

#include <algorithm>

namespace kronika {

// Twice what is written, so that a lagging consumer catches up.
double BackgroundRate::Floor() const {
  return std::max(kFloorMin, 2 * mean_write_rate_);
}

std::optional<double> BackgroundRate::ReadRate() const {
  if (!budget_) return std::nullopt;
  return std::max(*budget_ - write_rate_, Floor());
}

void BackgroundRate::Update(const DiskWindow& window) {
  constexpr double kMeanSeconds = 5, kForgetSeconds = 60;
  constexpr double kCut = 0.7, kFastGrowth = 1.15, kSlowGrowth = 1.005;
  const double read_rate = window.read_bytes / window.seconds;
  write_rate_ = window.written_bytes / window.seconds;
  mean_write_rate_ +=
      (write_rate_ - mean_write_rate_) * std::min(window.seconds / kMeanSeconds, 1.0);
  unneeded_seconds_ = window.reads_waited ? 0 : unneeded_seconds_ + window.seconds;
  if (unneeded_seconds_ > kForgetSeconds) budget_.reset();
  if (window.sync_seconds <= 0) return;

  const double latency = window.sync_seconds_squared / window.sync_seconds;
  const double tolerated = std::max(slow_seconds_, 2 * baseline_seconds_);
  // What is still slow at the floor has another cause, and so becomes the baseline.
  if (read_rate <= 1.25 * Floor())
    baseline_seconds_ += (std::min(latency, tolerated) - baseline_seconds_) / 8;
  const bool hurt = read_rate > 0 && latency > tolerated;
  if (hurt) {
    const double rate = budget_.value_or(read_rate + write_rate_);
    // A budget that was not used up says nothing about the disk.
    const double used = window.reads_waited ? rate : std::min(rate, read_rate + write_rate_);
    if (!was_hurt_) hurt_rate_ = used;  // later windows may only show the queue draining
    budget_ = std::max(used * kCut, Floor());
    unneeded_seconds_ = 0;
  } else if (budget_ && window.reads_waited) {
    const bool is_near = *budget_ > 0.75 * hurt_rate_ && *budget_ < 1.1 * hurt_rate_;
    *budget_ *= is_near ? kSlowGrowth : kFastGrowth;
  }
  was_hurt_ = hurt;
}

}  // namespace kronika
