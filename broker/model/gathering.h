// Gathering: results that arrive in parts, and are handed on together, at the latest when a time
// limit has passed. It stays on the loop that made it, and is held by whoever has yet to deliver.
#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <utility>
#include <vector>

#include "base/loop.h"

namespace kronika::broker {

template <class T>
class Gathering : public std::enable_shared_from_this<Gathering<T>> {
 public:
  using Done = std::move_only_function<void(std::vector<T>)>;

  // `results` holds what counts for those that are late. `parts` is not zero.
  Gathering(std::vector<T> results, std::size_t parts, Done done)
      : results_(std::move(results)), missing_(parts), done_(std::move(done)) {}

  // These three do nothing once the results were handed on.
  void Set(std::size_t position, T result) {
    if (done_) results_[position] = std::move(result);
  }
  void CountPart() {
    if (done_ && --missing_ == 0) Finish();
  }
  void LimitTo(Duration limit, Loop& loop) {
    if (!done_) return;
    loop_ = &loop;
    timer_ = loop.RunAfter(limit, [self = this->shared_from_this()] { self->Finish(); });
  }

 private:
  void Finish() {
    if (loop_ != nullptr) loop_->Cancel(timer_);
    std::exchange(done_, nullptr)(std::move(results_));
  }

  std::vector<T> results_;
  std::size_t missing_;
  Done done_;
  Loop* loop_ = nullptr;
  TimerId timer_;
};

}  // namespace kronika::broker
