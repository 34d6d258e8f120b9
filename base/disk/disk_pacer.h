// DiskPacer: schedules the disk reads of consumers, uploads, compaction, scrubbing and snapshots
// behind the journal and the writes to segments (docs/decisions/0044).
//
// Used on the loop by the Files of the segments, and by those of a journal on the same device.
// 1. It throttles only while BackgroundRate sets a limit, the journal has synced within kHold, and
//    producers use it. Otherwise the entries that record uploads would throttle the uploads.
// 2. Throttled reads go to the disk in evenly spaced pieces, earliest deadline first.
// 3. At its deadline a read goes ahead whatever the rate.
// 4. Each loop has a pacer with its own queue and timer. All journals feed one rate, which the
//    reads of all loops share.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <utility>

#include "base/disk/background_rate.h"
#include "base/disk/files.h"
#include "base/limits/shared_limit.h"
#include "base/locked.h"
#include "base/log.h"
#include "base/rarely.h"
#include "base/scope.h"

namespace kronika {

class DiskPacer {
 public:
  static constexpr Duration kWindow = std::chrono::milliseconds(200);
  static constexpr Duration kHold = std::chrono::seconds(1);
  static constexpr Duration kWaitMax = std::chrono::seconds(5);
  // A partition lacks a replica until its snapshot has arrived.
  static constexpr Duration kSnapshotWaitMax = std::chrono::milliseconds(50);
  static constexpr std::uint64_t kPieceBytesMin = 64 << 10;

  // Lets the bytes [from, to) of a read go to the disk. It must not call the pacer.
  using Grant = std::move_only_function<void(std::uint64_t from, std::uint64_t to)>;

  DiskPacer(Loop& loop, Log& log, Duration slow_sync)
      : log_(log),
        slow_sync_(slow_sync),
        shared_(std::make_shared<Locked<Shared>>(
            Shared{.rate = BackgroundRate(slow_sync), .window_began = loop.Now()})),
        scope_(loop) {}
  // For a further loop. It is called on the loop of `main`.
  DiskPacer(Loop& loop, DiskPacer& main);

  // For the main pacer only. Without this call, producers always count as active.
  void WatchProducers(std::function<bool()> are_active) { has_producers_ = std::move(are_active); }

  // The completion for a synced write that begins now. It must not run after this object has ended.
  Done<void> TimeSync(Done<void> done);
  void OnSegmentWrite(std::uint64_t bytes);
  // For bytes that were read without a grant.
  void OnDiskRead(std::uint64_t bytes);

  bool IsThrottling() const { return ThrottledRate().has_value(); }
  // Grants all of `bytes` in order, perhaps beginning inside the call.
  void Schedule(ReadSpeed speed, std::uint64_t bytes, Grant grant);
  // Grants everything that waits.
  void ReleaseAll();
  // The sum of the waits of kPaced reads, on all loops.
  Duration paused() const { return shared_->With(std::mem_fn(&Shared::paused)); }

 private:
  struct WaitingRead {
    ReadSpeed speed = ReadSpeed::kPaced;
    Instant since;
    std::uint64_t bytes = 0;
    std::uint64_t granted = 0;
    Grant grant;
  };

  struct Shared {
    BackgroundRate rate;
    DiskWindow window = {};
    Instant window_began;
    bool has_producers = true;  // as the main pacer last saw it
    Instant journal_busy_until = {};
    Instant next_grant = {};
    std::uint64_t round = 0;  // for RateWaiter
    Duration paused = {};
    Rarely logged{std::chrono::minutes(10)};
  };

  void KeepPublishingProducers();
  // In bytes a second; empty while nothing is throttled.
  std::optional<double> ThrottledRate() const;
  // Zero: the disk's time for a piece is reserved. Otherwise the wait until the next attempt.
  Duration ReservePiece(Duration length);
  void GrantDue();
  // Grants up to `bytes_max` of the first read, and returns how much that was.
  std::uint64_t GrantFirst(std::uint64_t bytes_max);

  Log& log_;
  const Duration slow_sync_;
  const std::shared_ptr<Locked<Shared>> shared_;
  std::function<bool()> has_producers_;
  bool publishes_producers_ = false;
  std::multimap<Instant, WaitingRead> waiting_;  // by deadline; callers bound their reads
  RateWaiter waiter_;
  bool timer_set_ = false;
  Scope scope_;
};

}  // namespace kronika
