// FolderTable: a shard's view of who has which partition folder, and the removal of the folders
// that its replicas have left.
//
// On the shard's loop. A folder belongs to one group at a time: a new partition of an old name
// opens its log when the old folder is out of the way.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>

#include "base/ids.h"
#include "base/scope.h"
#include "broker/disks/salvage.h"
#include "broker/replicas/folders/folder_owners.h"
#include "wal/log/segment/open_files.h"

namespace kronika::metadata {
class Image;
}

namespace kronika::broker {

class ShardDirs;

// Whether this is the image that a recovery has installed (recovery/next_image.h).
bool BeginsGeneration(const metadata::Image& image);

class FolderTable {
 public:
  // It has the folder released in FolderOwners, and then notifies whoever may wait for it.
  using OnRetired = std::function<void(const std::string& folder)>;

  FolderTable(Loop& loop, Files& files, wal::OpenFiles& open_files, FolderOwners& owners,
              OnRetired on_retired)
      : files_(files),
        open_files_(open_files),
        owners_(owners),
        on_retired_(std::move(on_retired)),
        scope_(loop) {}

  // If the broker has several data directories; before all else.
  void SetDirs(ShardDirs* dirs) { dirs_ = dirs; }
  FolderOwners& owners() { return owners_; }
  // As FolderOwners::Acquire(). A group that is refused waits until TakeWaiting() returns it.
  bool Acquire(const std::string& folder, GroupId group) {
    if (owners_.Acquire(folder, group)) return true;
    waiting_[folder].insert(group);
    return false;
  }
  // Some of them may have been removed since.
  std::set<GroupId> TakeWaiting(const std::string& folder) {
    auto found = waiting_.extract(folder);
    return found ? std::move(found.mapped()) : std::set<GroupId>();
  }
  // With each image, before replicas are removed because of it.
  void OnImage(const metadata::Image& image);
  // In the turn in which the group's replica is removed. If that is a recovery's doing, Retire()
  // keeps the files in a salvage folder, whose name this returns. Otherwise it is empty.
  std::string BeginRetiring(const std::string& folder, GroupId group);
  // Whether a recovery's renames are under way. Checkpoints wait for them, because a start resumes
  // them only from the generation's first image and from successors without a checkpoint.
  bool HoldsCheckpoints() const;
  // Puts the folder aside for removal once `in_use` has expired, and then calls `on_retired`.
  void Retire(const std::string& folder, GroupId group, const std::weak_ptr<const void>& in_use);

 private:
  void RetireBy(Instant deadline, const std::string& folder, GroupId group,
                const std::weak_ptr<const void>& in_use);
  void RetireNow(Instant deadline, const std::string& folder, GroupId group, Files& files);
  void Release(const std::string& folder, GroupId group);

  Files& files_;
  wal::OpenFiles& open_files_;
  FolderOwners& owners_;
  ShardDirs* dirs_ = nullptr;
  const OnRetired on_retired_;
  std::map<std::string, std::set<GroupId>> waiting_;  // by folder
  Generation generation_{0};                          // of the last image; 0: there was none
  bool is_recovery_ = false;                          // that image begins its generation
  std::map<std::string, Salvage> salvages_;           // by folder, until it is released
  Instant salvages_begun_ = {};
  Scope scope_;
};

}  // namespace kronika::broker
