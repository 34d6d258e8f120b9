// LoopThread: an event loop that runs on a thread of its own.
//
// Its owner calls it from another thread. Only the loop's Post() may be used from outside while the
// thread runs. Before Start() and after Stop(), the owner may use all that belongs to the loop.
#pragma once

#include <future>
#include <string>
#include <utility>

#include "base/runtime/asio_loop.h"
#include "base/runtime/worker_pool.h"

namespace kronika {

class LoopThread {
 public:
  // `name` is the thread's, as WorkerPool takes it.
  LoopThread(std::string name, AsioLoopOptions options)
      : loop_(options), thread_(std::move(name), 1) {}
  ~LoopThread() { Stop(); }
  LoopThread(const LoopThread&) = delete;
  LoopThread& operator=(const LoopThread&) = delete;

  AsioLoop& loop() { return loop_; }
  void Start() {
    running_ = true;
    std::promise<void> stopped;
    stopped_ = stopped.get_future();
    thread_.Submit([this, stopped = std::move(stopped)]() mutable {
      loop_.Run();
      stopped.set_value();
    });
  }
  // Whether the loop has stopped within `patience`. If not, it will once its turn has ended.
  bool TryStop(Duration patience) {
    if (!running_) return true;
    loop_.Post([this] { loop_.Stop(); });
    if (stopped_.wait_for(patience) != std::future_status::ready) return false;
    running_ = false;
    return true;
  }
  // Waits for the end of the present turn. Nothing runs on the loop afterwards.
  void Stop() {
    while (!TryStop(std::chrono::hours(1))) {
    }
  }

 private:
  AsioLoop loop_;
  WorkerPool thread_;
  std::future<void> stopped_;
  bool running_ = false;
};

}  // namespace kronika
