// Waiting signals, looked at between two steps; see interrupt.h.
#include "cmd/cli/interrupt.h"

#include <cstdio>
#include <cstdlib>
#include <ctime>
#include <initializer_list>

#include "client/net/clock.h"
#include "cmd/cli/command.h"

namespace kronika::cmd {
namespace {

constexpr client::Milliseconds kInterruptPoll{50};
constexpr client::Milliseconds kInterruptedStopMax{3'000};

void WatchStop(const std::stop_token& ended, Interrupt* interrupt, const std::string& last_words) {
  for (auto left = kInterruptedStopMax; !ended.stop_requested(); client::Pause(kInterruptPoll)) {
    if (interrupt->Raised()) left -= kInterruptPoll;
    if (left.count() > 0) continue;
    std::fprintf(stderr, "kronika: %s\n", last_words.c_str());
    std::_Exit(kExitError);
  }
}

}  // namespace

StopDeadline::StopDeadline(Interrupt& interrupt, std::string last_words)
    : watcher_(&WatchStop, &interrupt, std::move(last_words)) {}

Interrupt::Interrupt() {
  sigemptyset(&watched_);
  for (const int signal : {SIGINT, SIGTERM, SIGHUP}) sigaddset(&watched_, signal);
  // A blocked signal arrives even when it is ignored, as SIGHUP is under nohup.
  struct sigaction hangup{};
  sigaction(SIGHUP, nullptr, &hangup);
  if (hangup.sa_handler == SIG_IGN) sigdelset(&watched_, SIGHUP);
  sigset_t blocked = watched_;
  sigaddset(&blocked, SIGPIPE);
  pthread_sigmask(SIG_BLOCK, &blocked, &before_);
}

Interrupt::~Interrupt() {
  // A broken pipe that is still waiting would end the process here.
  sigset_t pipe;
  sigemptyset(&pipe);
  sigaddset(&pipe, SIGPIPE);
  const timespec no_time{};
  while (sigtimedwait(&pipe, nullptr, &no_time) > 0) {
  }
  pthread_sigmask(SIG_SETMASK, &before_, nullptr);
}

bool Interrupt::Raised() {
  const timespec no_time{};
  if (!raised_ && sigtimedwait(&watched_, nullptr, &no_time) > 0) raised_ = true;
  return raised_;
}

}  // namespace kronika::cmd
