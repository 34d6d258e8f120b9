// Replicas that leave this broker, and what they leave on its disk; see replicas.h.
#include <algorithm>
#include <utility>

#include "base/planted.h"
#include "broker/replicas/replicas.h"
#include "wal/log/segment/directory.h"

namespace kronika::broker {
namespace {

constexpr Duration kLookAgain = std::chrono::milliseconds(10);
// A write that waits for room on a full disk would hold up what makes some.
constexpr Duration kInUseMax = std::chrono::seconds(5);

}  // namespace

void Replicas::Remove(GroupId group) {
  Replica* partition = FindGroup(group);
  if (!partition) return;
  std::string directory = partition->directory();
  auto owner = folders_.find(directory);
  if (owner == folders_.end() || owner->second != group)
    directory.clear();  // it never had the folder
  Leftovers left{.group = group,
                 .directory = directory,
                 .staged = partition->snapshots().staged(),
                 .state_keys = partition->StateKeys(),
                 .log = partition->snapshots().FolderInUse()};
  partition->Close();
  partitions_.erase(group);
  fenced_.erase(group);  // it was set aside
  RemoveFromJournal(std::move(left));
}

// Its entries would stay in the journal for ever, and the next topic of its name would wait for its
// folder.
void Replicas::RemoveFenced(GroupId group) {
  if (KRONIKA_PLANTED("fenced-replica-stays") && Unfence(group)) return;
  if (fenced_.erase(group) == 0) return;
  const auto owned =
      std::ranges::find_if(folders_, [&](const auto& folder) { return folder.second == group; });
  RemoveFromJournal({.group = group, .directory = owned == folders_.end() ? "" : owned->first});
}

void Replicas::RemoveFromJournal(Leftovers left) {
  const GroupId group = left.group;
  if (!left.directory.empty()) retiring_.insert(left.directory);
  ++removals_pending_;
  environment_.groups.RemoveGroup(group,
                                  scope_.Guard([this, left = std::move(left)](Status removed) {
                                    if (!removed) return;  // a failed journal ends the process
                                    --removals_pending_;
                                    ForgetData(left);
                                  }));
}

// The journal says that the replica is no more: its manifest and its fence go, its folder is
// renamed, then emptied.
void Replicas::ForgetData(const Leftovers& left) {
  KvBatch batch;
  batch.Delete(PartitionKey(left.group));
  if (!fenced_.contains(left.group)) batch.Delete(FencedKey(left.group));
  if (left.staged) left.staged->ForgetAll(batch);
  for (const auto& key : left.state_keys) batch.Delete(key);
  environment_.kv.Apply(std::move(batch), Durability::kBuffered, [](Status) {});
  if (left.directory.empty()) return;
  retiring_.insert(left.directory);
  Retire(left, environment_.loop.Now() + kInUseMax);
}

// A file that is just being made would bring the folder back, so what is under way ends first.
void Replicas::Retire(const Leftovers& left, Instant latest) {
  const bool in_use = !left.log.expired() && !KRONIKA_PLANTED("folder-removed-in-use");
  if (in_use && environment_.loop.Now() < latest) {
    scope_.RunAfter(kLookAgain, [this, left, latest] { Retire(left, latest); });
    return;
  }
  const std::string& directory = left.directory;
  open_files_.ForgetFolder(directory);
  wal::RetireDirectory(environment_.files, directory, left.group,
                       scope_.Guard([this, directory](Status) {
                         folders_.erase(directory);
                         retiring_.erase(directory);
                         for (auto& [id, partition] : partitions_) {
                           if (partition->directory() == directory) OpenWhenFree(id);
                         }
                       }));
}

}  // namespace kronika::broker
