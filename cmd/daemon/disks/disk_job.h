// DiskJob: blocking work on a disk that may hang. It runs on a thread of its own, which its owner
// can abandon, so it must own everything that it uses.
//
// One thread owns the object. The end of the object abandons the work.
#pragma once

#include <chrono>
#include <condition_variable>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <thread>
#include <utility>

namespace kronika::cmd {

inline constexpr std::chrono::seconds kDiskPatience{8};

// Long work calls this after each step that the disk has answered.
using ReportProgress = std::function<void()>;

template <class T>
class DiskJob {
 public:
  explicit DiskJob(std::function<T(const ReportProgress&)> work) {
    std::thread([state = state_, work = std::move(work)] {
      T result = work([&state] {
        const std::lock_guard lock(state->mutex);
        state->deadline = Clock::now() + kDiskPatience;
      });
      const std::lock_guard lock(state->mutex);
      state->result = std::move(result);
      state->finished.notify_all();
    }).detach();
  }

  // None: it still runs.
  std::optional<T> Peek() const {
    const std::lock_guard lock(state_->mutex);
    return state_->result;
  }

  // None: it has made no progress for kDiskPatience.
  std::optional<T> Wait() const {
    std::unique_lock lock(state_->mutex);
    while (!state_->result && Clock::now() < state_->deadline)
      state_->finished.wait_until(lock, Clock::time_point(state_->deadline));
    return state_->result;
  }

 private:
  using Clock = std::chrono::steady_clock;

  struct State {
    std::mutex mutex;
    std::condition_variable finished;
    Clock::time_point deadline = Clock::now() + kDiskPatience;
    std::optional<T> result;
  };

  std::shared_ptr<State> state_ = std::make_shared<State>();
};

}  // namespace kronika::cmd
