// BackgroundRate: how fast segments may be read from the disk without slowing the journal
// (docs/decisions/0044). It has no clock, and is told what happened in each window of time.
//
// The *budget* covers reads and segment writes. Writes are never held back, so reads get the rest,
// but at least the *floor*. The *baseline* is the journal's latency while little is read.
// 1. Reads *hurt* if the latency exceeds both `slow_sync` and twice the baseline.
// 2. That cuts the budget. It then grows quickly, except near the rate that hurt.
#pragma once

#include <optional>

#include "base/loop.h"

namespace kronika {

struct DiskWindow {
  double seconds = 0;
  double read_bytes = 0;
  double written_bytes = 0;
  // Their quotient weights each journal sync by its duration, as arriving records experience it.
  double sync_seconds_squared = 0;
  double sync_seconds = 0;
  bool reads_waited = false;
};

// Rates are in bytes per second.
class BackgroundRate {
 public:
  static constexpr double kFloorMin = 4 << 20;

  explicit BackgroundRate(Duration slow_sync)
      : slow_seconds_(std::chrono::duration<double>(slow_sync).count()) {}

  void Update(const DiskWindow& window);
  // Empty while there is no limit.
  std::optional<double> ReadRate() const;

 private:
  double Floor() const;

  const double slow_seconds_;
  double baseline_seconds_ = 0;
  double write_rate_ = 0;  // of the last window
  double mean_write_rate_ = 0;
  std::optional<double> budget_;
  double hurt_rate_ = 0;
  bool was_hurt_ = false;
  double unneeded_seconds_ = 0;  // since reads last waited or hurt
};

}  // namespace kronika
