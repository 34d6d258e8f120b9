#include "base/disk/disk_pacer.h"

#include <algorithm>
#include <utility>

namespace kronika {

Done<void> DiskPacer::TimeSync(Done<void> done) {
  return [this, began = scope_.Now(), done = std::move(done)](Status status) mutable {
    const Instant now = scope_.Now();
    const double seconds = std::chrono::duration<double>(now - began).count();
    window_.sync_seconds += seconds;
    window_.sync_seconds_squared += seconds * seconds;
    if (has_producers_()) journal_busy_until_ = now + kHold;
    if (now - window_began_ >= kWindow) {
      window_.seconds = std::chrono::duration<double>(now - window_began_).count();
      rate_.Update(std::exchange(window_, {}));
      window_began_ = now;
    }
    done(std::move(status));
  };
}

void DiskPacer::Schedule(ReadSpeed speed, std::uint64_t bytes, Grant grant) {
  const Instant now = scope_.Now();
  // Idle time earns no burst.
  if (waiting_.empty()) next_grant_ = std::max(next_grant_, now);
  waiting_.emplace(
      now + (speed == ReadSpeed::kDropBehind ? kSnapshotWaitMax : kWaitMax),
      WaitingRead{.speed = speed, .since = now, .bytes = bytes, .grant = std::move(grant)});
  GrantDue();
  if (waiting_.empty() || speed != ReadSpeed::kPaced) return;
  if (const auto reads = logged_.Next(now)) {
    log_.Info(
        "throttling consumers' disk reads because journal (write-ahead log) syncs take more than "
        "{} ms (slow_sync_ms); reads throttled since the last report: {}",
        slow_sync_ / std::chrono::milliseconds(1), *reads);
  }
}

void DiskPacer::ReleaseAll() {
  while (!waiting_.empty()) GrantFirst(UINT64_MAX);
}

void DiskPacer::GrantDue() {
  constexpr double kPieceSeconds = 0.002;
  constexpr Duration kLatenessMax = std::chrono::milliseconds(20);  // that a busy loop makes up for
  const std::optional<double> rate = rate_.ReadRate();
  if (!rate || !IsThrottling()) return ReleaseAll();
  const Instant now = scope_.Now();
  while (!waiting_.empty() && waiting_.begin()->first <= now) GrantFirst(UINT64_MAX);
  next_grant_ = std::max(next_grant_, now + -kLatenessMax);
  const auto piece = std::max(kPieceBytesMin, static_cast<std::uint64_t>(*rate * kPieceSeconds));
  while (!waiting_.empty() && next_grant_ <= now) {
    // Volumes limit operations too, so a small read costs more than its bytes.
    const auto cost = static_cast<double>(std::max(GrantFirst(piece), kPieceBytesMin / 4));
    next_grant_ = next_grant_ +
                  std::chrono::duration_cast<Duration>(std::chrono::duration<double>(cost / *rate));
  }
  if (waiting_.empty()) return;
  window_.reads_waited = true;
  if (std::exchange(timer_set_, true)) return;
  scope_.RunAt(next_grant_, [this] {
    timer_set_ = false;
    GrantDue();
  });
}

std::uint64_t DiskPacer::GrantFirst(std::uint64_t bytes_max) {
  WaitingRead& read = waiting_.begin()->second;
  const std::uint64_t bytes = std::min(bytes_max, read.bytes - read.granted);
  OnDiskRead(bytes);
  read.grant(read.granted, read.granted + bytes);
  read.granted += bytes;
  if (read.granted == read.bytes) {
    if (read.speed == ReadSpeed::kPaced) paused_ += scope_.Now() - read.since;
    waiting_.erase(waiting_.begin());
  }
  return bytes;
}

}  // namespace kronika
