// Interrupt: whether the user asked a blocking command to end, so that it ends in order.
//
// Made on the main thread before any other thread is; one at a time. Invariant: while it lives,
// SIGINT, SIGTERM and SIGHUP do not end the process, and neither does writing to a pipe that nobody
// reads.
#pragma once

#include <signal.h>

#include <atomic>
#include <string>
#include <thread>

namespace kronika::cmd {

class Interrupt {
 public:
  Interrupt();
  ~Interrupt();
  Interrupt(const Interrupt&) = delete;
  Interrupt& operator=(const Interrupt&) = delete;
  // From the first signal on, always. Does not wait. Any thread.
  bool Raised();

 private:
  sigset_t watched_{};
  sigset_t before_{};
  std::atomic<bool> raised_ = false;
};

// Bounds the end in order. If it still lives three seconds after the signal, the process prints
// `last_words` and exits with code 1, whichever call its main thread waits in.
class StopDeadline {
 public:
  StopDeadline(Interrupt& interrupt, std::string last_words);

 private:
  std::jthread watcher_;
};

}  // namespace kronika::cmd
