// WriteWatchdog: knows whether a write to segments has not ended in time. No checkpoint ends
// meanwhile, so the journal will fill (SAFETY B5).
//
// It times a run from end to end. The disk monitor sees only single calls, and leaves out the time
// in which a run waits for its turn, for room or for the store.
//
// On the shard's loop.
#pragma once

#include <algorithm>
#include <chrono>
#include <memory>
#include <utility>
#include <vector>

#include "base/loop.h"
#include "base/result.h"

namespace kronika::broker {

class WriteWatchdog {
 public:
  static constexpr Duration kPatience = std::chrono::seconds(10);

  explicit WriteWatchdog(const Loop& loop) : loop_(loop) {}

  // A write begins. It counts until the completion that is returned is destroyed.
  template <class T>
  Done<T> Watch(Done<T> done) {
    if (began_.size() == began_.capacity()) {
      std::erase_if(began_, [](const auto& each) { return each.expired(); });
      began_.reserve(2 * began_.size());
    }
    const auto began = std::make_shared<const Instant>(loop_.Now());
    began_.emplace_back(began);
    return [began, done = std::move(done)](Result<T> written) mutable { done(std::move(written)); };
  }

  bool Hangs() const {
    return std::ranges::any_of(began_, [this](const auto& each) {
      const auto began = each.lock();
      return began && loop_.Now() - *began > kPatience;
    });
  }

 private:
  const Loop& loop_;
  std::vector<std::weak_ptr<const Instant>> began_;
};

}  // namespace kronika::broker
