// Pace: when the bytes of a load with a fixed rate are due, counted from its construction.
#pragma once

#include <chrono>
#include <cstdint>

namespace kronika::bench {

class Pace {
 public:
  using Clock = std::chrono::steady_clock;

  // 0: everything is due at once.
  explicit Pace(double mb_per_second) : mb_per_second_(mb_per_second) {}

  // In whole milliseconds, which is what librdkafka can wait for.
  Clock::time_point DueAfter(std::int64_t bytes) const {
    if (mb_per_second_ == 0) return Clock::now();
    const double milliseconds = static_cast<double>(bytes) / mb_per_second_ / 1e3;
    return begin_ + std::chrono::milliseconds(static_cast<std::int64_t>(milliseconds));
  }

 private:
  const double mb_per_second_;
  const Clock::time_point begin_ = Clock::now();
};

}  // namespace kronika::bench
