// CommitPause: the time in which this broker's coordinators accept no commit, so that a backup can
// read offsets that no transaction straddles (decision 0099).
//
// Pure. Nothing rests on it but the backup's progress: the backup checks that no commit was made.
// 1. A pause has one owner, lasts at most kCommitPauseMax, and is never extended.
// 2. The next one begins only after twice its length, so producers have two thirds of the time.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>

#include "base/loop.h"

namespace kronika::broker {

inline constexpr Duration kCommitPauseMax = std::chrono::seconds(10);

class CommitPause {
 public:
  // Begins a pause if that is allowed. A `length` of zero ends the owner's. Returns whether commits
  // are now paused for `owner`.
  bool Request(std::int64_t owner, Duration length, Instant now) {
    if (length <= Duration::zero()) {
      if (owner == owner_) until_ = std::min(until_, now);
    } else if (now >= until_ + 2 * (until_ - since_)) {
      owner_ = owner;
      since_ = now;
      until_ = now + std::min(length, kCommitPauseMax);
    }
    return owner == owner_ && IsActive(now);
  }
  bool IsActive(Instant now) const { return now < until_; }

 private:
  std::int64_t owner_ = 0;
  Instant since_ = {};
  Instant until_ = {};
};

}  // namespace kronika::broker
