// TokenBucket: a budget that refills at a rate, and may be overdrawn.
//
// Pure. It begins full, and holds what ten seconds bring: the burst that Kafka's windows allow.
#pragma once

#include <algorithm>
#include <chrono>

#include "base/loop.h"

namespace kronika::broker {

class TokenBucket {
 public:
  static constexpr double kBurstSeconds = 10;

  // `rate` is in tokens a second, and above 0.
  TokenBucket(double rate, Instant now) : rate_(rate), tokens_(burst()), counted_at_(now) {}

  double rate() const { return rate_; }
  double burst() const { return rate_ * kBurstSeconds; }
  // Negative while it is overdrawn.
  double Tokens(Instant now) const {
    return std::min(burst(), tokens_ + rate_ * Seconds(now - counted_at_).count());
  }
  // The time until it is no longer overdrawn, but `most` at most.
  Duration Delay(Instant now, Duration most) const {
    return std::chrono::round<Duration>(
        std::clamp<Seconds>(Seconds(-Tokens(now) / rate_), Seconds(0), most));
  }

  // A negative amount gives tokens back.
  void Take(double amount, Instant now) {
    tokens_ = Tokens(now) - amount;
    counted_at_ = now;
  }
  void SetRate(double rate, Instant now) {
    Take(0, now);
    rate_ = rate;
  }

 private:
  using Seconds = std::chrono::duration<double>;

  double rate_;
  double tokens_;
  Instant counted_at_;
};

}  // namespace kronika::broker
