// TokenBucket: limits a rate, and allows bursts. Tokens (bytes, requests, log lines) accrue at the
// rate until the bucket is full, and work takes them out.
//
// Pure. It begins full. Take() may overdraw it, so that work of any size can proceed and is paid
// for afterwards.
#pragma once

#include <algorithm>
#include <chrono>

#include "base/loop.h"

namespace kronika {

class TokenBucket {
 public:
  // `rate` is in tokens a second, and above 0. A full bucket holds what accrues in `burst_time`.
  TokenBucket(double rate, Duration burst_time, Instant now)
      : rate_(rate), burst_time_(burst_time), tokens_(burst()), refilled_at_(now) {}

  double rate() const { return rate_; }
  // The new rate counts from the last Refill().
  void set_rate(double rate) { rate_ = rate; }
  // The tokens of a full bucket.
  double burst() const { return rate_ * burst_time_.count(); }
  // Negative while it is overdrawn.
  double Tokens(Instant now) const {
    return std::min(burst(), tokens_ + rate_ * Seconds(now - refilled_at_).count());
  }
  // The time until it is no longer overdrawn, but `most` at most.
  Duration Delay(Instant now, Duration most) const {
    return std::chrono::round<Duration>(
        std::clamp<Seconds>(Seconds(-Tokens(now) / rate_), Seconds(0), most));
  }

  void Refill(Instant now) {
    tokens_ = Tokens(now);
    refilled_at_ = now;
  }
  // As of the last Refill(). A negative amount gives tokens back.
  void Take(double amount) { tokens_ -= amount; }
  void Take(double amount, Instant now) {
    Refill(now);
    Take(amount);
  }
  // Takes one token, unless that would overdraw the bucket.
  bool TryTake(Instant now) {
    if (Tokens(now) < 1) return false;
    Take(1, now);
    return true;
  }

 private:
  using Seconds = std::chrono::duration<double>;

  double rate_;
  Seconds burst_time_;
  double tokens_;
  Instant refilled_at_;
};

}  // namespace kronika
