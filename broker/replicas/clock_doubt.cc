// See clock_doubt.h.
#include "broker/replicas/clock_doubt.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdlib>

#include "base/planted.h"

namespace kronika::broker {

std::string ClockDoubt::Look(Instant now, std::int64_t wall_ms,
                             const std::vector<std::int64_t>& ahead_ms) {
  if (last_) {
    const auto passed = std::chrono::duration_cast<std::chrono::milliseconds>(now - last_->at);
    const std::int64_t by_ms = wall_ms - last_->wall_ms - passed.count();
    if (std::abs(by_ms) > kAgreeMs) jump_ = {now, by_ms};
  }
  last_ = {now, wall_ms};
  if (KRONIKA_PLANTED("any-clock-deletes")) return {};
  const auto agree = std::ranges::count_if(
      ahead_ms, [](std::int64_t ahead) { return std::abs(ahead) <= kAgreeMs; });
  if (2 * (static_cast<std::size_t>(agree) + 1) <= ahead_ms.size() + 1) {
    return fmt::format(
        "the clocks of {} of {} other brokers differ from this one's by more than {} s",
        ahead_ms.size() - static_cast<std::size_t>(agree), ahead_ms.size(), kAgreeMs / 1000);
  }
  if (!jump_ || now - jump_->at >= kSettles) return {};
  return fmt::format("this broker's clock jumped by {} s", jump_->by_ms / 1000);
}

}  // namespace kronika::broker
