// See ticker.h.
#include "raft/ticker.h"

#include <algorithm>
#include <utility>

namespace kronika::raft {

void Ticker::Start(OnTicks on_ticks) {
  on_ticks_ = std::move(on_ticks);
  last_tick_ = loop_.Now();
  Arm();
}

void Ticker::SetSlowed(bool is_slowed) {
  if (std::exchange(is_slowed_, is_slowed) == is_slowed) return;
  Stop();
  Arm();
}

void Ticker::Arm() {
  was_slowed_ = was_slowed_ || is_slowed_;
  const int ticks = is_slowed_ ? options_.raft.heartbeat_ticks : 1;
  timer_ = loop_.RunAfterPeriod(options_.tick * ticks, [this] { Fire(); });
}

void Ticker::Fire() {
  const Duration gap = loop_.Now() - last_tick_;
  std::int64_t ticks = gap >= 2 * options_.tick ? 2 : 1;
  if (std::exchange(was_slowed_, false)) {
    const std::int64_t passed = (gap + options_.tick / 2) / options_.tick;
    ticks = std::clamp<std::int64_t>(passed, 1, options_.raft.heartbeat_ticks);
  }
  const Duration standstill = Standstill();
  stood_still_ += standstill;
  last_tick_ = loop_.Now();
  Arm();
  on_ticks_(static_cast<std::uint64_t>(ticks), standstill > Duration::zero());
}

Duration Ticker::Standstill() const {
  const Duration gap = loop_.Now() - last_tick_;
  return gap > options_.tick * options_.raft.election_timeout_ticks ? gap - options_.tick
                                                                    : Duration::zero();
}

}  // namespace kronika::raft
