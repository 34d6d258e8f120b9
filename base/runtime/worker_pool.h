// WorkerPool: a few plain threads that run thunks from one queue; for calls that may block (disk,
// RocksDB).
//
// 1. Submit() may be called by any thread. Thunks start in the order of submission; with more than
//    one thread they end in any order.
// 2. The destructor runs what is still queued to its end, then joins. What they submit meanwhile
//    runs, too.
// 3. The queue has no bound of its own: whoever submits bounds what it has under way.
// 4. The thread that fell asleep last is woken first: its stack and its allocator's memory are
//    still in the processor's cache.
// 5. One thread is always there. The others start when a thunk finds none asleep, and end after
//    half a minute without work, so a pool that waits for a quick disk stays small.
#pragma once

#include <condition_variable>
#include <cstddef>
#include <deque>
#include <mutex>
#include <string>
#include <thread>
#include <vector>

#include "base/loop.h"

namespace kronika {

class WorkerPool {
 public:
  // `name` (at most 15 characters) is what a debugger shows.
  WorkerPool(std::string name, std::size_t threads_max,
             Duration idle_max = std::chrono::seconds(30));
  ~WorkerPool();
  WorkerPool(const WorkerPool&) = delete;
  WorkerPool& operator=(const WorkerPool&) = delete;

  void Submit(Thunk thunk);
  // Until nothing is queued or running. Not by a thunk.
  void WaitUntilIdle();

 private:
  void StartThread();
  void Run(std::size_t number);
  // False: the thread is to end.
  bool AwaitWork(std::size_t number, std::unique_lock<std::mutex>& lock);

  const std::string name_;
  const Duration idle_max_;
  std::mutex mutex_;
  std::vector<std::condition_variable> wakes_;  // by thread
  std::vector<std::size_t> sleepers_;           // threads, in the order in which they fell asleep
  std::vector<std::size_t> absent_;             // threads that have not started, or have ended
  std::condition_variable idle_;
  std::deque<Thunk> queue_;
  std::size_t running_ = 0;
  bool stopping_ = false;
  std::vector<std::thread> threads_;
};

}  // namespace kronika
