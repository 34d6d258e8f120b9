#include "raft/move_limit.h"

#include <algorithm>
#include <chrono>

namespace kronika::raft {

using Seconds = std::chrono::duration<double>;

// Fills up for the time that passed, then says when there is something left.
Duration MoveLimit::Budget::Wait(Instant now) {
  if (rate == kNoRate) return Duration::zero();
  const auto full = static_cast<double>(rate);
  left = std::min(full, left + full * Seconds(now - at).count());
  at = now;
  if (left > 0) return Duration::zero();
  return std::chrono::ceil<Duration>(Seconds((1 - left) / full));
}

void MoveLimit::Set(MoveRates rates) {
  all_.rate = rates.all;
  for (auto& [broker, budget] : to_) budget.rate = kNoRate;
  for (const auto& [broker, rate] : rates.to) to_[broker].rate = rate;
}

Duration MoveLimit::WaitFor(BrokerId to, Instant now) {
  const auto own = to_.find(to);
  return std::max(all_.Wait(now), own == to_.end() ? Duration::zero() : own->second.Wait(now));
}

void MoveLimit::Spend(BrokerId to, std::size_t bytes) {
  bytes_ += bytes;
  const auto spend = [&](Budget& budget) {
    if (budget.rate != kNoRate) budget.left -= static_cast<double>(bytes);
  };
  spend(all_);
  if (const auto own = to_.find(to); own != to_.end()) spend(own->second);
}

Duration MoveLimit::Take(BrokerId to, std::size_t bytes, Instant now) {
  const Duration wait = WaitFor(to, now);
  if (wait == Duration::zero()) Spend(to, bytes);
  return wait;
}

}  // namespace kronika::raft
