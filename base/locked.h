// Locked: a value that several loops share, behind a mutex.
//
// Any thread. It is for small bookkeeping that has to be the same for all loops, such as a rate
// limit. The work under the lock is short, and calls nobody back.
#pragma once

#include <mutex>
#include <utility>

namespace kronika {

template <class Value>
class Locked {
 public:
  Locked() : value_() {}
  explicit Locked(Value value) : value_(std::move(value)) {}

  // Returns a copy of what `work(Value&)` returns.
  template <class Work>
  auto With(const Work& work) {
    const std::lock_guard lock(mutex_);
    return work(value_);
  }

 private:
  std::mutex mutex_;
  Value value_;
};

}  // namespace kronika
