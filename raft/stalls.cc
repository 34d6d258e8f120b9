// See stalls.h.
#include "raft/stalls.h"

#include <utility>

namespace kronika::raft {
namespace {

constexpr Duration kMainLoopPatience = std::chrono::seconds(2);

}  // namespace

bool Stalls::Tick(std::uint64_t ticks) {
  ticks_without_main_loop_ += ticks;
  const bool disk_hangs = DiskHangs();
  return MainLoopIsSilent() || disk_hangs;
}

bool Stalls::DiskHangs() {
  const auto since = environment_.store.WriteSince();
  const bool hangs = since && environment_.loop.Now() - *since > options_.write_patience;
  if (hangs == disk_hangs_) return disk_hangs_;
  disk_hangs_ = hangs;
  if (!hangs) {
    environment_.log.Info(
        "the stalled journal write has completed; this broker can lead partitions again");
    return false;
  }
  environment_.log.Warn(
      "the journal hangs: a disk write has been pending for {} ms; this broker leads no partitions "
      "until it completes; check the disk",
      std::chrono::duration_cast<std::chrono::milliseconds>(environment_.loop.Now() - *since)
          .count());
  return true;
}

bool Stalls::MainLoopIsSilent() {
  if (options_.shard == 0) return false;
  const bool is_silent = options_.tick * ticks_without_main_loop_ > kMainLoopPatience;
  if (is_silent == std::exchange(main_loop_is_silent_, is_silent)) return is_silent;
  if (is_silent) {
    environment_.log.Warn("shard {} leads no partitions while the main event loop is stalled",
                          options_.shard);
  } else {
    environment_.log.Info("the main event loop runs again; shard {} can lead partitions",
                          options_.shard);
  }
  return is_silent;
}

}  // namespace kronika::raft
