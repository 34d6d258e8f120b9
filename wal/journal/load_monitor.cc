// See load_monitor.h.
#include "wal/journal/load_monitor.h"

#include <utility>

namespace kronika::wal {
namespace {

constexpr Duration kLoadTick = std::chrono::milliseconds(5);
constexpr Duration kLoadPeriod = std::chrono::seconds(1);
constexpr std::size_t kLoadBacklogBytes = 512 << 10;
// Nothing ends the period of an idle journal. After this time any trial's credit is spent.
constexpr Duration kLoadIdleAfter = std::chrono::seconds(5);

}  // namespace

bool LoadMonitor::HasBacklog() const {
  return queue_.ordinary_bytes() + commit_.bytes >= queue_.deferred_bytes() + kLoadBacklogBytes;
}

void LoadMonitor::SampleIfBacklogged() {
  if (sampling_ || !HasBacklog()) return;
  sampling_ = true;
  space_.loop.RunAfter(kLoadTick, space_.Guard([this, since = space_.loop.Now()] {
    sampling_ = false;
    period_.backlogged += space_.loop.Now() - since;
    if (std::exchange(commit_.sampled, commit_.bytes > 0)) period_.stalled += kLoadTick;
    EndPeriodIfDue();
    SampleIfBacklogged();
  }));
}

void LoadMonitor::CountDurable(const JournalEntry& entry) {
  const std::size_t bytes = entry.payload_bytes();
  period_.bytes += bytes;
  if (entry.reference) {
    period_.bytes_referenced += bytes;
  } else if (space_.options.CountsForRun(bytes)) {
    period_.bytes_eligible += bytes;
  }
}

void LoadMonitor::EndPeriodIfDue() {
  const Instant now = space_.loop.Now();
  period_.length = now - period_began_;
  if (period_.length < kLoadPeriod) return;
  period_began_ = now;
  const LoadPeriod period = std::exchange(period_, {});
  const bool before = policy_.small_runs();
  policy_.Observe(period);
  const bool changed = policy_.small_runs() != before;
  if (!changed && period.backlogged < period.length / 4) return;
  log_.Debug(
      "journal: small runs {} {}: {:.1f} MB/s, baseline {:.1f} MB/s; backlog {}% and disk wait {}% "
      "of the time; {} bytes written once, {} more were eligible",
      changed ? "turned" : "stay", policy_.small_runs() ? "on" : "off",
      period.bytes_per_second() / 1e6, policy_.baseline_bytes_per_second() / 1e6,
      100 * period.backlogged / period.length, 100 * period.stalled / period.length,
      period.bytes_referenced, period.bytes_eligible);
}

bool LoadMonitor::small_runs() const {
  if (const Duration period = space_.options.forced_run_mode_period; period > Duration())
    return space_.loop.Now().since_start / period % 2 == 0;
  return policy_.small_runs() && space_.loop.Now() - period_began_ < kLoadIdleAfter;
}

}  // namespace kronika::wal
