// The machine's monotonic clock, read at each call: Loop::Now() stands still within a turn.
//
// Any thread. For measurements only: a decision that depends on it cannot be simulated. Its
// instants are not comparable with a loop's.
#pragma once

#include <chrono>

#include "base/loop.h"

namespace kronika {

inline Instant PreciseNow() {
  return {std::chrono::steady_clock::now().time_since_epoch()};
}

}  // namespace kronika
