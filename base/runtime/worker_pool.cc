#include "base/runtime/worker_pool.h"

#include <pthread.h>
#include <signal.h>

#include <system_error>
#include <utility>

#include "base/runtime/crash_trace.h"

namespace kronika {
namespace {

// Signals are for the main thread: workers are born with all blocked but their own crashes.
struct BlockedSignals {
  BlockedSignals() {
    sigset_t all;
    sigfillset(&all);
    for (const int signal : kCrashSignals) sigdelset(&all, signal);
    pthread_sigmask(SIG_SETMASK, &all, &before);
  }
  ~BlockedSignals() { pthread_sigmask(SIG_SETMASK, &before, nullptr); }
  BlockedSignals(const BlockedSignals&) = delete;
  BlockedSignals& operator=(const BlockedSignals&) = delete;

  sigset_t before = {};
};

}  // namespace

WorkerPool::WorkerPool(std::string name, std::size_t threads_max, Duration idle_max)
    : name_(std::move(name)), idle_max_(idle_max), wakes_(threads_max), threads_(threads_max) {
  for (std::size_t number = threads_max; number-- > 0;) absent_.push_back(number);
  const std::lock_guard lock(mutex_);
  if (threads_max > 0) StartThread();
}

void WorkerPool::StartThread() {
  const std::size_t number = absent_.back();
  std::thread& thread = threads_[number];
  if (thread.joinable()) thread.join();
  const BlockedSignals blocked;
  thread = std::thread([this, number] { Run(number); });
  absent_.pop_back();
  pthread_setname_np(thread.native_handle(), name_.c_str());
}

WorkerPool::~WorkerPool() {
  {
    std::lock_guard lock(mutex_);
    stopping_ = true;
  }
  for (auto& wake : wakes_) wake.notify_one();
  for (auto& thread : threads_) {
    if (thread.joinable()) thread.join();
  }
}

void WorkerPool::Submit(Thunk thunk) {
  std::unique_lock lock(mutex_);
  queue_.push_back(std::move(thunk));
  if (sleepers_.empty()) {
    try {
      if (!absent_.empty() && !stopping_) StartThread();
    } catch (const std::system_error&) {
      return;  // the process may have no more threads, so the thunk waits for one of these
    }
    return;
  }
  std::condition_variable& wake = wakes_[sleepers_.back()];
  sleepers_.pop_back();
  lock.unlock();
  wake.notify_one();
}

void WorkerPool::WaitUntilIdle() {
  std::unique_lock lock(mutex_);
  idle_.wait(lock, [this] { return running_ == 0 && queue_.empty(); });
}

bool WorkerPool::AwaitWork(std::size_t number, std::unique_lock<std::mutex>& lock) {
  while (!stopping_ && queue_.empty()) {
    sleepers_.push_back(number);
    bool has_idled = false;
    if (number == 0) {
      wakes_[number].wait(lock);
    } else {
      has_idled = wakes_[number].wait_for(lock, idle_max_) == std::cv_status::timeout;
    }
    std::erase(sleepers_, number);  // a wake-up may be spurious
    if (has_idled) break;
  }
  if (queue_.empty()) absent_.push_back(number);
  return !queue_.empty();
}

void WorkerPool::Run(std::size_t number) {
  std::unique_lock lock(mutex_);
  while (AwaitWork(number, lock)) {
    Thunk thunk = std::move(queue_.front());
    queue_.pop_front();
    ++running_;
    lock.unlock();
    thunk();
    thunk = nullptr;
    lock.lock();
    if (--running_ == 0) idle_.notify_all();
  }
}

}  // namespace kronika
