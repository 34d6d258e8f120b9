// FailureStreak: tells a problem that lasts from a single failure. Pure.
#pragma once

#include <optional>
#include <string>
#include <utility>

#include "base/loop.h"

namespace kronika::broker {

class FailureStreak {
 public:
  static constexpr Duration kLastsAfter = std::chrono::seconds(3);

  // A streak also ends after that long without a failure. The default outlasts the store's
  // deadline.
  explicit FailureStreak(Duration forgotten_after = std::chrono::minutes(3))
      : forgotten_after_(forgotten_after) {}

  void OnSuccess() { first_.reset(); }
  void OnFailure(Instant now, std::string why) {
    if (!IsOngoing(now)) first_ = now;
    last_ = now;
    why_ = std::move(why);
  }
  // The last failure's reason if the streak has lasted; else empty.
  std::string Problem(Instant now) const {
    return IsOngoing(now) && last_ - *first_ >= kLastsAfter ? why_ : "";
  }

 private:
  bool IsOngoing(Instant now) const { return first_ && now - last_ < forgotten_after_; }

  const Duration forgotten_after_;
  std::optional<Instant> first_;
  Instant last_;
  std::string why_;
};

}  // namespace kronika::broker
