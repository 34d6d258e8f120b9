// The plan of a start: what becomes of the replicas is judged once for the whole data directory
// (recovery.h), because the store and the folders are shared. Each shard then gets its part.
//
// On the main loop, before any shard has replicas.
#pragma once

#include <functional>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "broker/model/sharded.h"
#include "broker/replicas/folders/folder_owners.h"
#include "broker/replicas/start/recovery.h"

namespace kronika::broker {

// Which shard takes what the disk holds of a group. Immutable, and so for any thread.
struct StoredOwners {
  std::size_t shards = 0;
  metadata::ImagePtr image = nullptr;  // the stored one, if any
  // If the image lacks a group of an internal topic, the main journal still has its records: no
  // checkpoint passes them before the image has the group (Shards::AwaitImage).
  std::set<GroupId> in_main_journal = {};
  std::set<GroupId> only_on_disk = {};  // replicas that the start has found, and the image lacks

  ShardId Of(GroupId group) const;
  // Who deletes the group's leftovers. For an unknown group that is the main shard, which does so
  // before it can receive a snapshot of it. A further shard may begin much later.
  ShardId CleanerOf(GroupId group) const;
};

// Whether a map by GroupId has a group that was created after `image`.
bool HasGroupBeyond(const auto& groups, const metadata::Image& image) {
  return !groups.empty() && groups.rbegin()->first >= image.next_group;
}

struct ShardStartPlan {
  Recovery recovery;
  std::vector<std::pair<std::string, std::string>> states = {};  // as RecoveredReplicas'
  std::vector<RemovalNote> removal_notes = {};
  Index metadata_last;
  std::shared_ptr<const StoredOwners> owners = std::make_shared<StoredOwners>();
};

// By shard. `self` and `directory` are this broker's.
std::vector<ShardStartPlan> PlanStart(RecoveredReplicas held, const metadata::Image& image,
                                      BrokerId self, const Uuid& directory,
                                      StoredOwners owners = {});

// Gives each folder to the group that has the first claim to it, since the shards carry out their
// plans side by side. `kv` has the manifests of unfinished installs.
void AssignFolders(const std::vector<ShardStartPlan>& plans, const metadata::Image& image, Kv& kv,
                   FolderOwners& folders);

}  // namespace kronika::broker
