// How replicas come back when the broker starts, as recovery.h decides, and how they are fenced or
// leave it; see replicas.h.
#include <algorithm>
#include <utility>

#include "base/planted.h"
#include "broker/model/display_name.h"
#include "broker/replicas/replicas.h"
#include "wal/log/segment/directory.h"
#include "wal/log/segment/names.h"

namespace kronika::broker {
namespace {

StoredStates ByPrefix(std::vector<std::pair<std::string, std::string>> pairs) {
  const std::size_t prefix_bytes = StateKeyPrefix(GroupId{}, Incarnation{}).size();
  StoredStates out;
  for (auto& [key, value] : pairs) {
    const std::string prefix = key.substr(0, prefix_bytes);
    out[prefix].emplace_back(key.substr(prefix.size()), std::move(value));
  }
  return out;
}

// Damage that the reading finds fences the replica.
void ReadFirstBatch(Replica& replica) {
  replica.Read(
      {.offset = replica.log().local_start_offset(), .bytes_max = 1, .first_batch_whole = true},
      [](const ReadResult&) {});
}

void BeginRetiring(FolderTable& folders, const std::string& folder, GroupId group, Log& log) {
  if (folder.empty()) return;
  if (const std::string name = folders.BeginRetiring(folder, group); !name.empty())
    log.Info("{}: the recovery does not use this replica; keeping its files as {}", folder, name);
}

enum class PendingInstall : std::uint8_t { kNone, kOfRecords, kWithState };

// Fences the replica for this run if its segments lie in an offline data directory. One without
// segments needs nothing of the directory, and gets another one.
bool AwaitsDataDir(const wal::Manifest& manifest, PendingInstall install, const ShardDirs* dirs,
                   FolderOwners& owners, Fences& fences) {
  if (dirs == nullptr || manifest.segments.empty()) return false;
  Placements& placements = dirs->placements();
  if (!placements.IsOffline(manifest.directory)) return false;
  owners.Reserve(manifest.directory, manifest.group);
  KvBatch batch;
  if (install != PendingInstall::kNone)
    placements.Update(
        manifest.directory, [](Placement& each) { each.swap_is_pending = true; }, batch);
  // The stored state is that from before the install (kept_state.h).
  if (install == PendingInstall::kWithState)
    batch.Put(StateKeyPrefix(manifest.group, manifest.incarnation), "");
  fences.AwaitDataDir(manifest, placements.dirs()[placements.Find(manifest.directory).dir].path,
                      std::move(batch));
  return true;
}

}  // namespace

void Replicas::Recover(ShardStartPlan plan, const metadata::ImagePtr& image) {
  image_ = image;
  folders_.OnImage(*image);
  environment_.groups.hooks().display_name = [this](GroupId group) {
    return DisplayName(*image_, group);
  };
  TakeConfigs(*image);
  metadata_last_ = plan.metadata_last;
  states_ = ByPrefix(std::move(plan.states));
  for (const RemovalNote& note : plan.removal_notes) removal_notes_.Adopt(note);
  Recovery& recovery = plan.recovery;
  for (const GroupId id : recovery.forget_fences) fences_.RemoveStored(id);
  for (const auto& [id, folder] : recovery.forget) {
    BeginRetiring(folders_, folder, id, environment_.log);
    ForgetData({.group = id, .directory = folder});
  }
  for (auto& [id, fenced] : recovery.fence) fences_.Add(id, std::move(fenced));
  for (const auto& [id, manifest] : recovery.awaits_files)
    AwaitsDataDir(manifest, PendingInstall::kNone, dirs(), folders_.owners(), fences_);
  for (auto& [id, restart] : recovery.restart) Restart(std::move(restart), image->FindGroup(id));
  const ReplicasHere here{partitions_, fences_, environment_.groups};
  if (const Status forgotten = ForgetLeftoverInstalls(here, *plan.owners, environment_.kv);
      !forgotten) {
    environment_.log.Warn("cannot delete leftover snapshot manifests: {}; the next start retries",
                          forgotten.error().Describe());
  }
  ForgetLeftoverStates(here, recovery, states_, environment_.kv);
  for (const auto& [id, partition] : partitions_)
    awaited_.Add(id, partition->log().group()->self().incarnation, !partition->directory().empty());
  RemoveUnplaced(*image);
  for (const auto& [id, manifest] : recovery.awaits_files) {
    // As RemoveUnplaced does for a replica that is newer than the image.
    if (manifest.incarnation.value > image->applied.value)
      folders_.owners().Reserve(manifest.directory, id);
  }
  for (const auto& [id, self] : recovery.create) {
    if (!fences_.contains(id)) Create(image->FindGroup(id), self, false);
  }
  for (const auto& [id, fenced] : std::map(fences_.all())) {
    if (fences_.offline().contains(id)) continue;
    if (recovery.awaits_files.contains(id)) {
      const wal::Manifest& manifest = recovery.awaits_files.at(id);
      fences_.AwaitFiles(manifest, DisplayName(*image, id, manifest.directory));
    } else {
      Fence(id, fenced);  // stored: what showed the damage may be gone at the next start
    }
  }
  RemoveLeftoverFolders(
      here, plan.owners, environment_.files, environment_.dirs.files,
      scope_.Guard([this](const Result<std::set<std::string>>& stay) {
        if (stay) return LookForFolders(*stay);
        environment_.log.Warn(
            "cannot delete leftover partition directories: {}; the next start retries",
            stay.error().Describe());
      }));
}

// An install that the journal names, and no checkpoint has passed, has its manifest in the store.
void Replicas::Restart(Recovery::Restart restart, const metadata::PartitionRef& place) {
  const GroupId id = restart.spec.id;
  std::shared_ptr<StagedInstalls> staged;
  if (restart.install) {
    staged = std::make_shared<StagedInstalls>(environment_.kv, id);
    auto manifest = staged->Take(restart.install->start.index, AsBytes(restart.install->manifest));
    if (!manifest) {
      fences_.Add(id, {restart.spec.self.incarnation, manifest.error().Describe()});
      return;
    }
    manifest->generation = restart.spec.generation;
    manifest->incarnation = restart.spec.self.incarnation;
    restart.manifest = std::move(*manifest);
  }
  const std::string& folder = restart.manifest.directory;
  if (dirs_ && dirs_->placements().IsOffline(folder)) {
    using enum PendingInstall;
    const bool is_internal = place ? place.topic->internal() : folder.starts_with("__");
    const PendingInstall kind = is_internal ? kWithState : kOfRecords;
    if (AwaitsDataDir(WithHardState(restart.manifest, restart.spec), staged ? kind : kNone, dirs(),
                      folders_.owners(), fences_))
      return;
  }
  raft::LogStart& start = restart.spec.recovered.start;
  const Index applied = start.index;
  if (restart.backlog) start = raft::StartBehind(std::move(start), *restart.backlog);
  restart.spec.has_backlog = restart.backlog.has_value();
  Add({std::move(restart.spec), std::move(restart.manifest), std::move(staged),
       std::move(restart.written_ahead)},
      place);
  if (restart.backlog)
    environment_.replay_backlog(*FindGroup(id), {id, applied + 1, restart.backlog->last});
}

void Replicas::KeepState(Replica& partition, const metadata::PartitionRef& place) {
  const auto* group = environment_.groups.Find(place.partition->group);
  if (!group || partition.kept_state() != nullptr || !environment_.make_state) return;
  auto state = environment_.make_state(place);
  if (!state) return;
  const std::string prefix = StateKeyPrefix(group->id(), group->self().incarnation);
  bool is_stale = false;
  if (auto stored = states_.find(prefix); stored != states_.end()) {
    for (const auto& [key, value] : stored->second) {
      if (!key.empty()) state->Load(key, value);
      is_stale = is_stale || key.empty();
    }
    states_.erase(stored);
  }
  partition.KeepState({std::move(state), prefix, is_stale});
}

// A folder that was removed while the broker was off would count as a copy until somebody reads it.
// `there` was listed before the leftovers were removed, and lacks the folders made since.
void Replicas::LookForFolders(const std::set<std::string>& there) {
  for (const std::string& folder : there) {
    const auto staged_for = wal::ParseStagedDirectory(folder);
    if (Replica* replica = staged_for ? FindGroup(*staged_for) : nullptr)
      replica->snapshots().OnStagedFolderFound();
  }
  for (const auto& [group, partition] : partitions_) {
    if (partition->LogBytes() == 0 || there.contains(partition->directory())) continue;
    if (!partition->log().AllInSegments()) {
      ReadFirstBatch(*partition);
      continue;
    }
    auto listed = [this, id = group](const Result<std::vector<DirEntry>>& files) {
      Replica* replica = FindGroup(id);
      if (files) return;
      if (replica == nullptr || replica->LogBytes() == 0) return;
      replica->log().AllInSegments() ? SetAside(id) : ReadFirstBatch(*replica);
    };
    environment_.files.List(partition->directory(), scope_.Guard(std::move(listed)));
  }
}

// Moved by hand, or on a disk that is not mounted. All that it promised is in that folder and in
// the journal, which keeps it for as long as the group is there.
void Replicas::SetAside(GroupId group) {
  raft::Group* replica = environment_.groups.Find(group);
  const std::string& folder = FindGroup(group)->directory();
  environment_.log.Error(
      "{}: the partition directory {} is missing, so this replica is offline; stop this broker and "
      "restore the directory, or the replica will be rebuilt once the other replicas have a quorum "
      "without it",
      DisplayName(*image_, group, folder), folder);
  fences_.Add(group, {replica->self().incarnation, folder + " is missing"});
  replica->SetAside();
}

void Replicas::Fence(GroupId group, const FencedReplica& replica) {
  Replica* partition = FindGroup(group);
  const std::string directory = partition != nullptr ? partition->directory() : "";
  fences_.AddAndStore(group, replica, DisplayName(*image_, group, directory));
  if (partition != nullptr) {
    partition->Close();
    partitions_.Remove(group);
  }
  environment_.groups.CloseGroup(group);
}

// Until then StaysFenced() kept them: also those of replicas that had left this broker, with their
// data, before it crashed.
void Replicas::ForgetFencesOfOthers(const metadata::Image& image) {
  for (const auto& [group, replica] : std::map(fences_.all())) {
    const auto* members = image.FindMembers(group);
    const bool here = members && members->ReplicaOf(environment_.self).valid();
    if (!here && !environment_.groups.Find(group)) RemoveFenced(group);
  }
}

bool Replicas::Unfence(GroupId group) {
  if (!fences_.Remove(group)) return false;
  ForgetData({.group = group});  // the manifest of the fenced one, if it had a checkpoint
  return true;
}

void Replicas::RemoveAll() {
  std::vector<GroupId> all;
  for (const auto& [group, partition] : partitions_) all.push_back(group);
  for (const GroupId group : all) Remove(group);
  for (const auto& [group, fenced] : std::map(fences_.all())) RemoveFenced(group);
}

// An install of the metadata may have passed the removal of a replica without its being carried
// out. Each is judged once, by the first image that has its record; later ones bring a delta.
void Replicas::RemoveUnplaced(const metadata::Image& image) {
  std::vector<GroupId> gone;
  for (const GroupId id : awaited_.TakeUpTo(image.applied)) {
    const auto* group = environment_.groups.Find(id);
    if (group && FindGroup(id) && WasUnplaced(id, group->self(), image)) gone.push_back(id);
  }
  // Records that are applied again may make a deleted topic of its name, and delete it again.
  for (const GroupId id : awaited_.with_folder()) {
    const Replica* partition = FindGroup(id);
    if (partition) folders_.owners().Reserve(partition->directory(), id);
  }
  if (gone.empty()) return;
  std::map<std::string, int> users;
  for (const auto& [id, partition] : partitions_) ++users[partition->directory()];
  for (GroupId id : gone) {
    environment_.log.Info(
        "{}: removing the local replica, which is no longer assigned to this broker",
        DisplayName(image, id, FindGroup(id)->directory()));
    // Its folder goes, too, unless a successor has the name already.
    const std::string directory = FindGroup(id)->directory();
    if (!directory.empty() && users[directory] == 1) folders_.owners().Reserve(directory, id);
    Remove(id);
  }
}

void Replicas::Remove(GroupId group) {
  Replica* partition = FindGroup(group);
  if (!partition) return;
  const std::string& folder = partition->directory();
  Leftovers left{.group = group,
                 .directory = folders_.owners().Owns(group, folder) ? folder : "",
                 .staged = partition->snapshots().staged(),
                 .log = partition->snapshots().FolderInUse()};
  if (const KeptState* kept = partition->kept_state()) left.state_keys = kept->StoredKeys();
  // It was set aside. A later replica that is placed here, and missing, stays fenced.
  const raft::Group* replica = environment_.groups.Find(group);
  if (fences_.contains(group) && fenced().at(group).incarnation <= replica->self().incarnation)
    fences_.Remove(group);
  partition->Close();
  partitions_.Remove(group);
  RemoveFromJournal(std::move(left));
}

// Its entries would stay in the journal for ever, and the next topic of its name would wait for its
// folder.
void Replicas::RemoveFenced(GroupId group) {
  if (!fences_.contains(group)) return;
  // Offline replicas come in thousands, and FolderOf() walks all folders.
  const auto offline = fences_.offline().find(group);
  std::string folder = offline != fences_.offline().end() ? offline->second.folder
                                                          : folders_.owners().FolderOf(group);
  if (!folders_.owners().Owns(group, folder)) folder.clear();
  fences_.Remove(group);
  RemoveFromJournal({.group = group, .directory = std::move(folder)});
}

void Replicas::RemoveFromJournal(Leftovers left) {
  const GroupId group = left.group;
  BeginRetiring(folders_, left.directory, group, environment_.log);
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
  if (!fences_.contains(left.group)) batch.Delete(FencedKey(left.group));
  if (left.staged) left.staged->ForgetAll(batch);
  for (const auto& key : left.state_keys) batch.Delete(key);
  if (environment_.groups.options().shard != kMainShard && !KRONIKA_PLANTED("removal-not-noted"))
    removal_notes_.Add({std::max(image_->applied, metadata_last_), left.group}, batch);
  environment_.kv.Apply(std::move(batch), Durability::kBuffered, [](Status) {});
  if (!left.directory.empty()) folders_.Retire(left.directory, left.group, left.log);
}

}  // namespace kronika::broker
