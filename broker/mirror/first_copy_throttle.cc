// See first_copy_throttle.h.
#include "broker/mirror/first_copy_throttle.h"

#include <algorithm>

namespace kronika::broker {
namespace {

// The rate stays at its minimum for this many windows, whose lowest latency is the first baseline.
constexpr int kBaselineWindows = 5;
constexpr double kToleratedLatencyFactor = 1.3;
constexpr double kToleratedLatencySeconds = 0.0002;  // added, so that jitter of fast disks passes
constexpr double kFirstCopyRateCut = 0.6;
constexpr double kFirstCopyRateGrowth = 1.06;

}  // namespace

void FirstCopyThrottle::Update(Instant now, const LocalLoad& load, std::uint64_t copied_bytes,
                               std::uint64_t rate_min) {
  if (!load.has_producers) {
    *this = {};
    return;
  }
  const Sample sample{.at = now, .load = load, .copied_bytes = copied_bytes};
  rate_ = std::max(rate_, static_cast<double>(rate_min));
  if (window_start_ && now - window_start_->at < kWindow) return;
  if (window_start_) Adjust(*window_start_, sample, static_cast<double>(rate_min));
  window_start_ = sample;
}

std::optional<std::uint64_t> FirstCopyThrottle::rate() const {
  if (!window_start_) return std::nullopt;
  return static_cast<std::uint64_t>(rate_);
}

void FirstCopyThrottle::Adjust(const Sample& from, const Sample& to, double rate_min) {
  const double busy_seconds = to.load.write_seconds - from.load.write_seconds;
  if (busy_seconds <= 0) return;
  // Each write is weighted by its duration, as arriving records experience it.
  const double latency =
      (to.load.write_seconds_squared - from.load.write_seconds_squared) / busy_seconds;
  if (baseline_windows_ < kBaselineWindows) {
    baseline_seconds_ = baseline_windows_++ == 0 ? latency : std::min(baseline_seconds_, latency);
    return;
  }
  const bool hurts =
      latency > baseline_seconds_ * kToleratedLatencyFactor + kToleratedLatencySeconds;
  // The baseline rises only slowly, and only where the copy cannot be the cause.
  if (latency < baseline_seconds_) {
    baseline_seconds_ += (latency - baseline_seconds_) / 4;
  } else if (rate_ <= rate_min) {
    baseline_seconds_ += std::min(latency - baseline_seconds_, baseline_seconds_) / 16;
  }
  const double seconds = std::chrono::duration<double>(to.at - from.at).count();
  const double copied =
      static_cast<double>(to.copied_bytes) - static_cast<double>(from.copied_bytes);
  if (hurts) {
    rate_ = std::max(rate_ * kFirstCopyRateCut, rate_min);
  } else if (copied >= rate_ * seconds / 2) {
    rate_ *= kFirstCopyRateGrowth;
  }
}

}  // namespace kronika::broker
