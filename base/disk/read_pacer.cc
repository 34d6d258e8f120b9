#include "base/disk/read_pacer.h"

#include <algorithm>
#include <utility>

namespace kronika {

Done<void> ReadPacer::TimeSync(Done<void> done) {
  return [this, began = loop_.Now(), done = std::move(done)](Status status) mutable {
    const Duration took = loop_.Now() - began;
    mean_sync_ += (took - mean_sync_) / 8;
    if (took > slow_sync_) until_ = loop_.Now() + kHold;
    done(std::move(status));
  };
}

void ReadPacer::OnSegmentWrite(std::uint64_t bytes) {
  credit_bytes_ = std::min(credit_bytes_ + static_cast<std::int64_t>(2 * bytes), kCreditBytesMax);
}

Duration ReadPacer::PauseAfter(std::uint64_t disk_bytes) {
  constexpr std::int64_t kBytesPerSync = 512 << 10;
  const auto bytes = static_cast<std::int64_t>(disk_bytes);
  if (credit_bytes_ > 0) {
    credit_bytes_ -= bytes;
    return {};
  }
  if (bytes == 0 || loop_.Now() >= until_) return {};
  if (const auto reads = logged_.Next(loop_.Now())) {
    log_.Info(
        "throttling consumers' disk reads because journal (write-ahead log) syncs take more than "
        "{} ms (slow_sync_ms); reads throttled since the last report: {}",
        slow_sync_ / std::chrono::milliseconds(1), *reads);
  }
  const Duration pause =
      std::min(std::min(mean_sync_, kPauseMax) * bytes / kBytesPerSync, kPauseMax);
  paused_ += pause;
  return pause;
}

}  // namespace kronika
