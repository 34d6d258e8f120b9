// A budget of memory that several loops draw on. Taking and giving back need no lock.
//
//   | own | own | own |                 common                 |
//
// 1. An eighth is divided evenly. No loop can take another's own part, so each can always work.
// 2. A loop borrows from the rest whatever the others leave.
// 3. Loops that borrow at the same moment may each exceed the budget by what they take in one step.
// 4. No loop wakes another: one that waits checks again after kRetryPause. Their clocks have one
//    origin.
// 5. A loop that stalls keeps what it has borrowed, so the budget holds.
#pragma once

#include <algorithm>
#include <atomic>
#include <chrono>
#include <cstddef>
#include <memory>
#include <utility>

#include "base/loop.h"

namespace kronika {

// SharedBytes: the budget. Any thread; copies refer to the same one.
class SharedBytes {
 public:
  explicit SharedBytes(std::size_t bytes_max, std::size_t loops = 1)
      : bytes_max_(bytes_max),
        own_bytes_(loops == 1 ? bytes_max : bytes_max / kDividedPart / loops),
        common_bytes_(bytes_max - (own_bytes_ * loops)) {}

 private:
  friend class LoopBytes;
  static constexpr std::size_t kDividedPart = 8;
  struct Common {
    std::atomic<std::size_t> borrowed = 0;
    std::atomic<Instant> awaited_until = Instant();
  };

  std::size_t bytes_max_;
  std::size_t own_bytes_;
  std::size_t common_bytes_;
  std::shared_ptr<Common> common_ = std::make_shared<Common>();
};

// LoopBytes: what one loop holds of the budget. On that loop.
class LoopBytes {
 public:
  static constexpr Duration kRetryPause = std::chrono::milliseconds(10);

  explicit LoopBytes(SharedBytes budget) : budget_(std::move(budget)) {}
  ~LoopBytes() { Set(0); }
  LoopBytes(const LoopBytes&) = delete;
  LoopBytes& operator=(const LoopBytes&) = delete;

  // Also beyond the limit. Within its own part a loop writes nothing that others read.
  void Set(std::size_t bytes) {
    const std::size_t before = borrowed();
    held_ = bytes;
    if (borrowed() != before) budget_.common_->borrowed += borrowed() - before;
  }

  std::size_t held() const { return held_; }
  std::size_t borrowed() const { return held_ - std::min(held_, budget_.own_bytes_); }
  std::size_t BorrowedByOthers() const { return budget_.common_->borrowed - borrowed(); }
  // The most that this loop may hold now.
  std::size_t Limit() const {
    const std::size_t common = budget_.common_bytes_;
    return budget_.own_bytes_ + common - std::min(common, BorrowedByOthers());
  }
  std::size_t bytes_max() const { return budget_.bytes_max_; }
  bool is_shared() const { return budget_.common_bytes_ > 0; }

  // A loop that waits for room says so again and again, so one that stalls is forgotten.
  void NoteWait(Instant until) { budget_.common_->awaited_until = noted_until_ = until; }
  // Whether another loop waits, which could use what this one has borrowed.
  bool IsAwaited(Instant now) const {
    const Instant until = budget_.common_->awaited_until;
    return borrowed() > 0 && now < until && until != noted_until_;
  }

 private:
  const SharedBytes budget_;
  std::size_t held_ = 0;
  Instant noted_until_;
};

}  // namespace kronika
