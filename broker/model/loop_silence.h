// LoopSilence: for how long another loop has not answered the main loop's periodic messages.
//
// It counts periods and not time, since the whole process may have stood still.
#pragma once

#include <chrono>
#include <cstdint>

#include "base/loop.h"

namespace kronika::broker {

class LoopSilence {
 public:
  // A loop that is unheard for longer is *silent*.
  static constexpr Duration kUnheardMax = std::chrono::seconds(5);

  explicit LoopSilence(Duration period) : period_(period) {}

  void OnPeriod() { ++periods_; }
  void OnHeard() { periods_ = 0; }

  Duration unheard() const { return period_ * periods_; }
  bool is_silent() const { return unheard() > kUnheardMax; }
  // Zero unless the loop is silent.
  Duration duration() const { return is_silent() ? unheard() : Duration::zero(); }

 private:
  Duration period_;
  std::int64_t periods_ = 0;
};

}  // namespace kronika::broker
