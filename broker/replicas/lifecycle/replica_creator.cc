// See replica_creator.h.
#include "broker/replicas/lifecycle/replica_creator.h"

#include <utility>

#include "broker/model/display_name.h"
#include "broker/partition/machine/replica_machine.h"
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
void ReadFirstBatch(ReplicaMachine& replica) {
  replica.replica().Read(
      {.offset = replica.log().local_start_offset(), .bytes_max = 1, .first_batch_whole = true},
      [](const ReadResult&) {});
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

std::string FolderOf(const metadata::PartitionRef& place) {
  return wal::PartitionDirectory(place.topic->FolderPrefix(), place.partition->number);
}

void ReplicaCreator::Recover(ShardStartPlan plan) {
  states_ = ByPrefix(std::move(plan.states));
  Recovery& recovery = plan.recovery;
  remover_.Resume(plan);
  for (auto& [id, fenced] : recovery.fence) fences_.Add(id, std::move(fenced));
  for (const auto& [id, manifest] : recovery.awaits_files)
    AwaitsDataDir(manifest, PendingInstall::kNone, dirs_, folders_.owners(), fences_);
  for (auto& [id, restart] : recovery.restart) Restart(std::move(restart), image_->FindGroup(id));
  const ReplicasHere here{table_, fences_, environment_.groups};
  if (const Status forgotten = ForgetLeftoverInstalls(here, *plan.owners, environment_.kv);
      !forgotten) {
    environment_.log.Warn("cannot delete leftover snapshot manifests: {}; the next start retries",
                          forgotten.error().Describe());
  }
  ForgetLeftoverStates(here, recovery, states_, environment_.kv);
  remover_.AwaitRecords();
  remover_.RemoveUnplaced();
  for (const auto& [id, manifest] : recovery.awaits_files) {
    // As RemoveUnplaced does for a replica that is newer than the image.
    if (manifest.incarnation.value > image_->applied.value)
      folders_.owners().Reserve(manifest.directory, id);
  }
  for (const auto& [id, self] : recovery.create) {
    if (!fences_.contains(id)) Create(image_->FindGroup(id), self, false);
  }
  for (const auto& [id, fenced] : std::map(fences_.all())) {
    if (fences_.offline().contains(id)) continue;
    if (recovery.awaits_files.contains(id)) {
      const wal::Manifest& manifest = recovery.awaits_files.at(id);
      fences_.AwaitFiles(manifest, DisplayName(*image_, id, manifest.directory));
    } else {
      remover_.Fence(id, fenced);  // stored: what showed the damage may be gone at the next start
    }
  }
  RemoveLeftoverFolders(
      here, plan.owners, environment_.files, environment_.dirs.files,
      scope_.Guard([this](const Result<std::set<std::string>>& stay) {
        if (stay) return CheckFolders(*stay);
        environment_.log.Warn(
            "cannot delete leftover partition directories: {}; the next start retries",
            stay.error().Describe());
      }));
}

// An install that the journal names, and no checkpoint has passed, has its manifest in the store.
void ReplicaCreator::Restart(Recovery::Restart restart, const metadata::PartitionRef& place) {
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
    if (AwaitsDataDir(WithHardState(restart.manifest, restart.spec), staged ? kind : kNone, dirs_,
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
    environment_.replay_backlog(*table_.Find(id), {id, applied + 1, restart.backlog->last});
}

void ReplicaCreator::KeepState(ReplicaMachine& partition, const metadata::PartitionRef& place) {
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
void ReplicaCreator::CheckFolders(const std::set<std::string>& there) {
  for (const std::string& folder : there) {
    const auto staged_for = wal::ParseStagedDirectory(folder);
    if (ReplicaMachine* replica = staged_for ? table_.Find(*staged_for) : nullptr)
      replica->snapshots().OnStagedFolderFound();
  }
  for (const auto& [group, partition] : table_) {
    if (partition->log().bytes() == 0 || there.contains(partition->log().directory())) continue;
    if (!partition->log().AllInSegments()) {
      ReadFirstBatch(*partition);
      continue;
    }
    auto listed = [this, id = group](const Result<std::vector<DirEntry>>& files) {
      ReplicaMachine* replica = table_.Find(id);
      if (files) return;
      if (replica == nullptr || replica->log().bytes() == 0) return;
      replica->log().AllInSegments() ? remover_.SetAside(id) : ReadFirstBatch(*replica);
    };
    environment_.files.List(partition->log().directory(), scope_.Guard(std::move(listed)));
  }
}

void ReplicaCreator::Create(const metadata::PartitionRef& place, raft::ReplicaId self,
                            bool succeeds_fenced) {
  const metadata::Partition& partition = *place.partition;
  bool founding = partition.BootsFounding(self);
  raft::Created created{.self = self};
  if (founding) {
    created.membership = partition.members.FoundingMembership();
    created.floor = partition.epoch_floor;
  }
  raft::GroupSpec spec{
      .id = partition.group, .self = self, .created = created, .succeeds = succeeds_fenced};
  spec.recovered.hard_state.term = created.floor;
  spec.recovered.start.membership = created.membership;
  wal::Manifest manifest{
      .group = partition.group, .generation = created.generation, .incarnation = self.incarnation};
  Add({std::move(spec), std::move(manifest)}, place);
}

void ReplicaCreator::Add(Beginning beginning, const metadata::PartitionRef& place) {
  GroupId id = beginning.spec.id;
  metadata::TopicSettings settings;
  if (place) settings = settings_.Of(place.topic, place.partition->number);
  auto machine = std::make_unique<ReplicaMachine>(shared_, std::move(beginning.manifest), settings);
  ReplicaMachine* partition = machine.get();
  if (beginning.staged) partition->snapshots().SwapBeforeOpening(std::move(beginning.staged));
  partition->ahead().Recover(std::move(beginning.written_ahead));
  table_.Add(id, partition);
  partition->log().Bind(
      environment_.groups.AddGroup(std::move(beginning.spec), std::move(machine)));
  if (place) Place(id, place);
  if (WaitsForFolder(partition->log().state()))
    partition->log().group()->StandAside(raft::AsideFor::kClosedLog);
}

void ReplicaCreator::Place(GroupId group, const metadata::PartitionRef& place) {
  ReplicaMachine* partition = table_.Find(group);
  if (!partition || !WaitsForFolder(partition->log().state())) return;
  if (partition->log().directory().empty()) partition->log().SetDirectory(FolderOf(place));
  partition->log().SetSettings(settings_.Of(place.topic, place.partition->number));
  if (place.topic->internal()) partition->log().group()->UseMainLink();
  KeepState(*partition, place);
  OpenLog(*partition);
}

void ReplicaCreator::OpenLog(ReplicaMachine& replica) {
  const GroupId group = replica.log().group_id();
  if (!folders_.Acquire(replica.log().directory(), group)) return;
  const bool is_internal = replica.kept_state() != nullptr;
  if (dirs_)
    replica.log().set_data_dir(dirs_->Assign(replica.log().directory(), group, is_internal));
  replica.OpenLog();
}

void ReplicaCreator::OnFolderFree(const std::string& folder) {
  for (const GroupId id : folders_.TakeWaiting(folder)) {
    ReplicaMachine* partition = table_.Find(id);
    if (!partition || partition->log().directory() != folder ||
        !WaitsForFolder(partition->log().state()))
      continue;
    OpenLog(*partition);
  }
}

}  // namespace kronika::broker
