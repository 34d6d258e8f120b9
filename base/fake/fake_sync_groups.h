// FakeSyncGroups: what CallBatcher and GroupSync (docs/decisions/0063) look like from above, for a
// FakeFiles. Called on its loop; the disk's Rng makes all choices.
//
// 1. Syncs that begin at about the same time form a group, and complete in one event.
// 2. An injected sync fault fails either its own call, or the whole group, as a failed commit of
//    the file system does. The bytes of a failed call may or may not be durable.
// 3. Some groups use syncfs, which makes all other writes and names of the disk durable too.
//    Synced writes form groups of their own, which never do.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <vector>

#include "base/fake/fake_disk.h"

namespace kronika {

struct FakeSync {
  std::function<Status()> apply;
  // For another call's error. Runs after `apply` or in its place.
  std::function<void(const Error&)> fail;
  Done<void> done;
};

class FakeSyncGroups {
 public:
  enum class Kind : std::uint8_t { kSync, kSyncedWrite };

  // It must exist until the disk's next Kill() or Crash().
  FakeSyncGroups(FakeDisk& disk, Loop& loop) : disk_(disk), loop_(loop) {}

  void Join(Kind kind, FakeSync sync);

 private:
  struct Group {
    Kind kind = Kind::kSync;
    Instant begins;  // no sync joins later
    std::vector<FakeSync> syncs = {};
  };

  std::vector<Status> Apply(const Group& group);
  void SyncFileSystem();

  FakeDisk& disk_;
  Loop& loop_;
  std::weak_ptr<Group> newest_[2];  // by kind
};

}  // namespace kronika
