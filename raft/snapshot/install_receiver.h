// InstallReceiver: the follower's half of installs.h. On the manager's loop.
//
// 1. It stages beside the old state and swaps by the journaled `installed` record; only then is the
//    last chunk answered.
// 2. A group has one run. A newer one takes its place, unless all of it is staged already.
// 3. A chunk is answered when the sink has taken it; up to kInstallWindowChunks wait behind it.
#pragma once

#include <functional>
#include <map>
#include <memory>

#include "base/lifetime.h"
#include "raft/snapshot/installs.h"
#include "raft/wire/super_frame.h"

namespace kronika::raft {

class InstallReceiver {
 public:
  struct Hooks {
    FindGroup find;
    std::function<void(BrokerId to, InstallAnswer answer)> send;
    // Whether what an install brings may be written here.
    std::function<Status(GroupId)> room;
  };

  // `counters` outlives the object.
  InstallReceiver(InstallCounters& counters, Hooks hooks)
      : counters_(counters), hooks_(std::move(hooks)) {}

  void OnChunk(BrokerId from, InstallChunk chunk);
  // With `concerns`, only the runs of those groups end.
  void OnPeerLost(BrokerId peer, const std::function<bool(GroupId)>& concerns = nullptr);
  void OnGroupGone(GroupId group) { runs_.erase(group); }

 private:
  struct Run;
  using RunPtr = std::shared_ptr<Run>;

  Result<RunPtr> RunFor(BrokerId from, const InstallChunk& chunk);
  void StageNext(const RunPtr& run);
  void OnStaged(const RunPtr& run, const Status& staged);
  void Adopt(const RunPtr& run, Result<std::string> manifest);
  void End(const RunPtr& run, const Status& outcome);

  InstallCounters& counters_;
  Hooks hooks_;
  std::map<GroupId, RunPtr> runs_;
  Lifetime lifetime_;
};

}  // namespace kronika::raft
