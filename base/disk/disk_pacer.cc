#include "base/disk/disk_pacer.h"

#include <algorithm>
#include <utility>

namespace kronika {

DiskPacer::DiskPacer(Loop& loop, DiskPacer& main)
    : log_(main.log_), slow_sync_(main.slow_sync_), shared_(main.shared_), scope_(loop) {
  if (!std::exchange(main.publishes_producers_, true)) main.KeepPublishingProducers();
}

// The main loop's own journal may be idle while the others sync.
void DiskPacer::KeepPublishingProducers() {
  const bool has_producers = !has_producers_ || has_producers_();
  shared_->With([&](Shared& shared) { shared.has_producers = has_producers; });
  scope_.RunAfterPeriod(kWindow, [this] { KeepPublishingProducers(); });
}

Done<void> DiskPacer::TimeSync(Done<void> done) {
  return [this, began = scope_.Now(), done = std::move(done)](Status status) mutable {
    const Instant now = scope_.Now();
    const double seconds = std::chrono::duration<double>(now - began).count();
    const bool sees_producers = has_producers_ && has_producers_();
    shared_->With([&](Shared& shared) {
      shared.window.sync_seconds += seconds;
      shared.window.sync_seconds_squared += seconds * seconds;
      if (has_producers_) shared.has_producers = sees_producers;
      if (shared.has_producers)
        shared.journal_busy_until = std::max(shared.journal_busy_until, now + kHold);
      if (now - shared.window_began < kWindow) return;
      shared.window.seconds = std::chrono::duration<double>(now - shared.window_began).count();
      shared.rate.Update(std::exchange(shared.window, {}));
      shared.window_began = now;
    });
    done(std::move(status));
  };
}

void DiskPacer::OnSegmentWrite(std::uint64_t bytes) {
  shared_->With([&](Shared& shared) { shared.window.written_bytes += static_cast<double>(bytes); });
}

void DiskPacer::OnDiskRead(std::uint64_t bytes) {
  if (bytes == 0) return;
  shared_->With([&](Shared& shared) { shared.window.read_bytes += static_cast<double>(bytes); });
}

std::optional<double> DiskPacer::ThrottledRate() const {
  const Instant now = scope_.Now();
  return shared_->With([now](const Shared& shared) {
    return now < shared.journal_busy_until ? shared.rate.ReadRate() : std::nullopt;
  });
}

void DiskPacer::Schedule(ReadSpeed speed, std::uint64_t bytes, Grant grant) {
  const Instant now = scope_.Now();
  // Idle time earns no burst.
  if (waiting_.empty())
    shared_->With([now](Shared& shared) { shared.next_grant = std::max(shared.next_grant, now); });
  waiting_.emplace(
      now + (speed == ReadSpeed::kDropBehind ? kSnapshotWaitMax : kWaitMax),
      WaitingRead{.speed = speed, .since = now, .bytes = bytes, .grant = std::move(grant)});
  GrantDue();
  if (waiting_.empty() || speed != ReadSpeed::kPaced) return;
  if (const auto reads = shared_->With([now](Shared& shared) { return shared.logged.Next(now); })) {
    log_.Info(
        "throttling consumers' disk reads because journal (write-ahead log) syncs take more than "
        "{} ms (slow_sync_ms); reads throttled since the last report: {}",
        slow_sync_ / std::chrono::milliseconds(1), *reads);
  }
}

void DiskPacer::ReleaseAll() {
  while (!waiting_.empty()) GrantFirst(UINT64_MAX);
}

Duration DiskPacer::ReservePiece(Duration length) {
  constexpr Duration kLatenessMax = std::chrono::milliseconds(20);  // that a busy loop makes up for
  const Instant now = scope_.Now();
  return shared_->With([&](Shared& shared) {
    shared.next_grant = std::max(shared.next_grant, now + -kLatenessMax);
    const Duration wait = waiter_.Wait(shared.next_grant - now, shared.round);
    if (wait > Duration::zero()) {
      shared.window.reads_waited = true;
    } else {
      shared.next_grant = shared.next_grant + length;
      waiter_.OnSpent();
    }
    return wait;
  });
}

void DiskPacer::GrantDue() {
  constexpr double kPieceSeconds = 0.002;
  const std::optional<double> rate = ThrottledRate();
  if (!rate) return ReleaseAll();
  const Instant now = scope_.Now();
  while (!waiting_.empty() && waiting_.begin()->first <= now) GrantFirst(UINT64_MAX);
  const auto piece = std::max(kPieceBytesMin, static_cast<std::uint64_t>(*rate * kPieceSeconds));
  Duration wait{};
  while (!waiting_.empty()) {
    const WaitingRead& read = waiting_.begin()->second;
    // Volumes limit operations too, so a small read costs more than its bytes.
    const auto cost =
        static_cast<double>(std::clamp(read.bytes - read.granted, kPieceBytesMin / 4, piece));
    wait = ReservePiece(
        std::chrono::duration_cast<Duration>(std::chrono::duration<double>(cost / *rate)));
    if (wait > Duration::zero()) break;
    GrantFirst(piece);
  }
  if (waiting_.empty() || std::exchange(timer_set_, true)) return;
  scope_.RunAfter(wait, [this] {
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
    const Duration waited = scope_.Now() - read.since;
    if (read.speed == ReadSpeed::kPaced)
      shared_->With([waited](Shared& shared) { shared.paused += waited; });
    waiting_.erase(waiting_.begin());
  }
  return bytes;
}

}  // namespace kronika
