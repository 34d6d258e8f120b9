#include "base/runtime/worker_pool.h"

#include <pthread.h>
#include <signal.h>

#include <utility>

#include "base/runtime/crash_trace.h"

namespace kronika {

WorkerPool::WorkerPool(std::string name, std::size_t threads) : wakes_(threads) {
  // Signals are for the main thread: the workers are born with all blocked but their own crashes.
  sigset_t all;
  sigset_t before;
  sigfillset(&all);
  for (const int signal : kCrashSignals) sigdelset(&all, signal);
  pthread_sigmask(SIG_SETMASK, &all, &before);
  for (std::size_t i = 0; i < threads; ++i) {
    threads_.emplace_back([this, i] { Run(i); });
    pthread_setname_np(threads_.back().native_handle(), name.c_str());
  }
  pthread_sigmask(SIG_SETMASK, &before, nullptr);
}

WorkerPool::~WorkerPool() {
  {
    std::lock_guard lock(mutex_);
    stopping_ = true;
  }
  for (auto& wake : wakes_) wake.notify_one();
  for (auto& thread : threads_) thread.join();
}

void WorkerPool::Submit(Thunk thunk) {
  std::unique_lock lock(mutex_);
  queue_.push_back(std::move(thunk));
  if (sleepers_.empty()) return;
  std::condition_variable& wake = wakes_[sleepers_.back()];
  sleepers_.pop_back();
  lock.unlock();
  wake.notify_one();
}

void WorkerPool::WaitUntilIdle() {
  std::unique_lock lock(mutex_);
  idle_.wait(lock, [this] { return running_ == 0 && queue_.empty(); });
}

void WorkerPool::Run(std::size_t number) {
  std::unique_lock lock(mutex_);
  while (true) {
    while (!stopping_ && queue_.empty()) {
      sleepers_.push_back(number);
      wakes_[number].wait(lock);
      std::erase(sleepers_, number);  // a wake-up may be spurious
    }
    if (queue_.empty()) return;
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
