// MoveSchedule: turns a plan's moves into wishes, in their order and a few at a time.
//
// Pure; any thread. A call looks only at the moves that are under way, and at those that it begins.
// 1. A move begins while fewer than kAtOnceMax are under way, an operator's and a departure's
//    included. Those that are stuck or wait for an absent broker do not count, and for a repair
//    only repairs do.
// 2. Unless replicas are missing, a broker gets one large copy at a time. Each leader paces its
//    own copies, and many leaders together would flood a new broker.
// 3. The schedule ends at a partition that is not as the plan expects it.
#pragma once

#include <memory>
#include <span>
#include <vector>

#include "metadata/balance/plan.h"
#include "metadata/controller/controller.h"

namespace kronika::metadata {

class MoveSchedule {
 public:
  static constexpr std::size_t kAtOnceMax = 20;

  explicit MoveSchedule(std::shared_ptr<const BalancePlan> plan);

  // The caller applies the records before it asks again, or drops the schedule.
  Records Next(const ControllerView& view);
  // Nothing is left to begin, and nothing was under way at the last call.
  bool done() const { return left_.empty() && running_.empty(); }

 private:
  // Of the moves that were under way before: an operator may have begun 100,000.
  static constexpr std::size_t kWatchedMax = 1000;

  enum class Fit : std::uint8_t { kNow, kLater, kNever };
  Fit FitOf(const Image& image, const PlannedMove& move) const;
  bool HasPlaceFor(const PlannedMove& move) const;

  std::shared_ptr<const BalancePlan> plan_;
  std::span<const PlannedMove> left_;
  std::vector<const PlannedMove*> running_;
};

}  // namespace kronika::metadata
