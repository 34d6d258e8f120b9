// TeardownWatch: watches over the destruction of a broker that is to be restarted, which a disk
// that hangs can hold up. It logs the delay, and lets SIGTERM end the process meanwhile.
//
// Made and destroyed on the main thread, while nobody waits for signals.
#pragma once

#include <future>
#include <thread>

#include "base/runtime/spdlog_log.h"
#include "cmd/daemon/process/signals.h"

namespace kronika::cmd {

class TeardownWatch {
 public:
  // Both outlive the object.
  TeardownWatch(const Signals& signals, SpdlogLog& log);
  ~TeardownWatch();

 private:
  std::promise<void> finished_;
  std::thread thread_;
};

}  // namespace kronika::cmd
