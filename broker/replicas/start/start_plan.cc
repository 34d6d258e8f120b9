// See start_plan.h.
#include "broker/replicas/start/start_plan.h"

#include <algorithm>
#include <charconv>
#include <tuple>

#include "broker/partition/machine/staged_installs.h"
#include "wal/log/segment/names.h"

namespace kronika::broker {
namespace {

template <class Value>
void DealOut(Recovery& whole, std::map<GroupId, Value> Recovery::* member,
             const StoredOwners& owners, std::vector<ShardStartPlan>& plans) {
  for (auto& [id, value] : whole.*member)
    (plans[owners.Of(id)].recovery.*member).emplace(id, std::move(value));
}

GroupId GroupOfStateKey(const std::string& key) {
  GroupId out;
  std::from_chars(key.data() + kStatePrefix.size(), key.data() + key.size(), out.value, 16);
  return out;
}

// Empty: it has none yet.
std::string FolderOfRestart(const Recovery::Restart& restart, const metadata::PartitionRef& place,
                            Kv& kv) {
  if (restart.install) {
    const auto manifest =
        StagedInstalls(kv, restart.spec.id)
            .Take(restart.install->start.index, AsBytes(restart.install->manifest));
    return manifest ? manifest->directory : "";
  }
  if (!restart.manifest.directory.empty() || !place) return restart.manifest.directory;
  return wal::PartitionDirectory(place.topic->FolderPrefix(), place.partition->number);
}

}  // namespace

ShardId StoredOwners::Of(GroupId group) const {
  const auto place = image ? image->FindGroup(group) : metadata::PartitionRef{};
  return ShardOf(group, place, shards, in_main_journal.contains(group));
}

ShardId StoredOwners::CleanerOf(GroupId group) const {
  const bool is_known = only_on_disk.contains(group) || (image && image->FindGroup(group));
  return is_known ? Of(group) : kMainShard;
}

std::vector<ShardStartPlan> PlanStart(RecoveredReplicas held, const metadata::Image& image,
                                      BrokerId self, const Uuid& directory, StoredOwners owners) {
  Recovery whole = Recover(held, image, self, directory);
  const auto note_unknown = [&](const auto& groups) {
    for (const auto& [id, value] : groups) {
      if (!image.FindGroup(id)) owners.only_on_disk.insert(id);
    }
  };
  note_unknown(whole.restart);
  note_unknown(whole.fence);
  note_unknown(whole.awaits_files);
  note_unknown(whole.forget);
  const auto shared = std::make_shared<const StoredOwners>(std::move(owners));
  std::vector<ShardStartPlan> plans(shared->shards + 1);
  for (ShardStartPlan& plan : plans) {
    plan.metadata_last = held.metadata_last;
    plan.owners = shared;
  }
  DealOut(whole, &Recovery::restart, *shared, plans);
  DealOut(whole, &Recovery::create, *shared, plans);
  DealOut(whole, &Recovery::fence, *shared, plans);
  DealOut(whole, &Recovery::awaits_files, *shared, plans);
  DealOut(whole, &Recovery::forget, *shared, plans);
  for (const GroupId id : whole.forget_fences)
    plans[shared->Of(id)].recovery.forget_fences.push_back(id);
  for (auto& pair : held.states)
    plans[shared->Of(GroupOfStateKey(pair.first))].states.push_back(std::move(pair));
  for (const RemovalNote& note : held.removal_notes)
    plans[shared->Of(note.group)].removal_notes.push_back(note);
  return plans;
}

// In the order in which a single shard would take them (Replicas::Recover).
void AssignFolders(const std::vector<ShardStartPlan>& plans, const metadata::Image& image, Kv& kv,
                   FolderOwners& folders) {
  enum class Claim : std::uint8_t { kInImage, kNewerThanImage, kAwaitsFiles, kDeleted };
  const auto is_newer = [&image](Incarnation incarnation) {
    return incarnation.value > image.applied.value;
  };
  std::vector<std::tuple<Claim, GroupId, std::string>> claims;
  for (const ShardStartPlan& plan : plans) {
    for (const auto& [id, folder] : plan.recovery.forget) {
      if (!folder.empty()) folders.MarkRetiring(folder);
    }
    for (const auto& [id, restart] : plan.recovery.restart) {
      const metadata::PartitionRef place = image.FindGroup(id);
      Claim claim =
          is_newer(restart.spec.self.incarnation) ? Claim::kNewerThanImage : Claim::kDeleted;
      if (place) claim = Claim::kInImage;
      claims.emplace_back(claim, id, FolderOfRestart(restart, place, kv));
    }
    for (const auto& [id, manifest] : plan.recovery.awaits_files) {
      if (is_newer(manifest.incarnation))
        claims.emplace_back(Claim::kAwaitsFiles, id, manifest.directory);
    }
  }
  std::ranges::sort(claims);
  for (const auto& [claim, id, folder] : claims) {
    if (!folder.empty()) folders.Reserve(folder, id);
  }
}

}  // namespace kronika::broker
