// See teardown_watch.h.
#include "cmd/daemon/process/teardown_watch.h"

#include <unistd.h>

#include <chrono>

#include "cmd/cli/command.h"

namespace kronika::cmd {
namespace {

void WatchTeardown(const Signals& signals, SpdlogLog& log, const std::future<void>& finished) {
  constexpr int kFirstReportSeconds = 10;
  constexpr int kReportPeriodSeconds = 60;
  for (int seconds = 1; finished.wait_for(std::chrono::seconds(1)) == std::future_status::timeout;
       ++seconds) {
    if (signals.IsStopRequested()) {
      log.Info("stopped during a restart");
      log.Flush();
      ::_exit(kExitOk);
    }
    if (seconds % kReportPeriodSeconds != kFirstReportSeconds) continue;
    log.Error(
        "the restart has waited {} s for the broker's files to close, so a disk probably hangs; "
        "check the kernel's log. The restart continues when the disk answers or is removed",
        seconds);
  }
}

}  // namespace

TeardownWatch::TeardownWatch(const Signals& signals, SpdlogLog& log)
    : thread_([&signals, &log, finished = finished_.get_future()] {
        WatchTeardown(signals, log, finished);
      }) {}

TeardownWatch::~TeardownWatch() {
  finished_.set_value();
  thread_.join();
}

}  // namespace kronika::cmd
