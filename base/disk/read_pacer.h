// ReadPacer: makes consumers' reads from the disk give way to the journal (docs/decisions/0044).
//
// Used on the loop, by the Files of the journal and those of the segments.
// 1. Reads are paced only for kHold after a synced write of the journal was slow.
// 2. Twice as much as is written to segments is read at full speed, so that consumers catch up.
// 3. The time of a sync stands for the device's queue, so pauses shrink as the journal recovers.
#pragma once

#include <cstdint>

#include "base/log.h"
#include "base/loop.h"
#include "base/rarely.h"
#include "base/result.h"

namespace kronika {

class ReadPacer {
 public:
  static constexpr Duration kHold = std::chrono::seconds(1);
  static constexpr Duration kPauseMax = std::chrono::milliseconds(100);
  static constexpr std::int64_t kCreditBytesMax = 64 << 20;

  ReadPacer(Loop& loop, Log& log, Duration slow_sync)
      : loop_(loop), log_(log), slow_sync_(slow_sync) {}

  // The completion for a synced write that begins now. It must not run after this object has ended.
  Done<void> TimeSync(Done<void> done);
  void OnSegmentWrite(std::uint64_t bytes);
  // How long to hold back the bytes of a read that asked the disk for so much; often zero.
  Duration PauseAfter(std::uint64_t disk_bytes);
  Duration paused() const { return paused_; }  // the sum of all pauses

 private:
  Loop& loop_;
  Log& log_;
  const Duration slow_sync_;
  Duration mean_sync_{};  // moving
  Duration paused_{};
  Instant until_;
  std::int64_t credit_bytes_ = 0;  // below zero after a read that was larger
  Rarely logged_{std::chrono::minutes(10)};
};

}  // namespace kronika
