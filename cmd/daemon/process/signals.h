// Signals: SIGTERM, SIGINT and SIGHUP as calls on the loop. SIGUSR1, SIGUSR2, SIGPIPE and SIGXFSZ,
// which would end the process, are ignored.
//
// Made on the main thread before any other thread is. Invariant: the first three are blocked in
// every thread, and one thread of our own waits for them.
#pragma once

#include <atomic>
#include <functional>
#include <thread>

#include "base/loop.h"

namespace kronika::cmd {

class Signals {
 public:
  Signals();
  struct Handlers {
    std::function<void()> stop;        // the process is asked to end, perhaps again
    std::function<void()> reopen_log;  // SIGHUP, as logrotate's postrotate sends it
  };
  // Before Watch(): whether SIGTERM or SIGINT has arrived.
  static bool IsStopPending();
  // Whether one of them has arrived at any time, even if the loop no longer ran its handler.
  bool IsStopRequested() const { return stop_received_ || IsStopPending(); }
  // From now on the handlers run on `loop`, until StopWatching().
  void Watch(Loop& loop, Handlers handlers);
  // After this nothing is posted any more; to be called before the loop goes.
  void StopWatching();
  ~Signals() { StopWatching(); }
  Signals(const Signals&) = delete;
  Signals& operator=(const Signals&) = delete;

 private:
  std::atomic<bool> ending_ = false;
  std::atomic<bool> stop_received_ = false;
  std::thread waiter_;
};

}  // namespace kronika::cmd
