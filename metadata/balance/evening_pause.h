// EveningPause: times how long evening out waits after an operator's moves.
//
// Pure: time is passed in. A new controller begins with a new one, and so forgets the pause.
#pragma once

#include <algorithm>
#include <chrono>

#include "base/loop.h"
#include "metadata/balance/plan.h"

namespace kronika::metadata {

class EveningPause {
 public:
  explicit EveningPause(Index applied) : settled_(applied.value), seen_(applied.value) {}

  void Observe(const OperatorMoves& moves, Instant now) {
    if (moves.under_way || moves.last_index > seen_) seen_at_ = now;
    seen_ = std::max(seen_, moves.last_index);
  }

  // For BalanceFacts::settled_index.
  std::uint64_t SettledIndex(const BrokerSettings& settings, Instant now) {
    constexpr std::int64_t kSettlingTimes = 12;
    const std::int64_t quiet_ms = (now - seen_at_) / std::chrono::milliseconds(1);
    if (quiet_ms >= kSettlingTimes * settings.balance_settle_ms) settled_ = seen_;
    return settled_;
  }

 private:
  std::uint64_t settled_;
  std::uint64_t seen_;
  Instant seen_at_;
};

}  // namespace kronika::metadata
