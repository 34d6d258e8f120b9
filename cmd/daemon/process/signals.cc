// Waiting for signals on a thread; see signals.h.
#include "cmd/daemon/process/signals.h"

#include <pthread.h>
#include <signal.h>

#include <utility>

namespace kronika::cmd {
namespace {

sigset_t WatchedSignals() {
  sigset_t set;
  sigemptyset(&set);
  sigaddset(&set, SIGTERM);
  sigaddset(&set, SIGINT);
  sigaddset(&set, SIGHUP);
  return set;
}

}  // namespace

Signals::Signals() {
  const sigset_t set = WatchedSignals();
  pthread_sigmask(SIG_BLOCK, &set, nullptr);
  // A peer that is gone and a file that may not grow (ulimit -f) are errors of a write, not the end
  // of the process.
  for (const int ignored : {SIGPIPE, SIGXFSZ, SIGUSR1, SIGUSR2}) signal(ignored, SIG_IGN);
}

bool Signals::IsStopPending() {
  sigset_t pending;
  sigpending(&pending);
  return sigismember(&pending, SIGTERM) == 1 || sigismember(&pending, SIGINT) == 1;
}

void Signals::Watch(Loop& loop, Handlers handlers) {
  ending_ = false;
  waiter_ = std::thread([this, &loop, handlers = std::move(handlers)] {
    const sigset_t set = WatchedSignals();
    for (;;) {
      int signal_number = 0;
      sigwait(&set, &signal_number);
      if (signal_number != SIGHUP) stop_received_ = true;
      if (ending_) return;
      loop.Post(signal_number == SIGHUP ? handlers.reopen_log : handlers.stop);
    }
  });
}

void Signals::StopWatching() {
  if (!waiter_.joinable()) return;
  ending_ = true;
  // Ends the wait when the process ends for another reason; no handler is then called.
  pthread_kill(waiter_.native_handle(), SIGHUP);
  waiter_.join();
}

}  // namespace kronika::cmd
