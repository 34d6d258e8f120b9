// Stalls: whether something that leaders depend on stands still, although their own loop runs. That
// is a write of the log store, or for a further shard the main loop, through which clients reach
// it (SAFETY B5). On the manager's loop.
#pragma once

#include <cstdint>

#include "raft/manager_environment.h"

namespace kronika::raft {

class Stalls {
 public:
  Stalls(const ManagerEnvironment& environment, const ManagerOptions& options)
      : environment_(environment), options_(options) {}

  // So many ticks have passed. It logs the beginning and the end of a stall.
  bool Tick(std::uint64_t ticks);
  void OnMainLoopHeard() { ticks_without_main_loop_ = 0; }

 private:
  bool DiskHangs();
  bool MainLoopIsSilent();

  const ManagerEnvironment environment_;
  const ManagerOptions& options_;
  bool disk_hangs_ = false;
  bool main_loop_is_silent_ = false;
  std::uint64_t ticks_without_main_loop_ = 0;  // not time: the whole process may have stood still
};

}  // namespace kronika::raft
