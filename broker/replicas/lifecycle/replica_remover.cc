// See replica_remover.h.
#include "broker/replicas/lifecycle/replica_remover.h"

#include <algorithm>
#include <utility>

#include "base/planted.h"
#include "broker/model/display_name.h"
#include "broker/partition/machine/replica_machine.h"

namespace kronika::broker {
namespace {

void BeginRetiring(FolderTable& folders, const std::string& folder, GroupId group, Log& log) {
  if (folder.empty()) return;
  if (const std::string name = folders.BeginRetiring(folder, group); !name.empty())
    log.Info("{}: the recovery does not use this replica; keeping its files as {}", folder, name);
}

}  // namespace

void ReplicaRemover::Resume(const ShardStartPlan& plan) {
  metadata_last_ = plan.metadata_last;
  for (const RemovalNote& note : plan.removal_notes) removal_notes_.Adopt(note);
  for (const GroupId id : plan.recovery.forget_fences) fences_.RemoveStored(id);
  for (const auto& [id, folder] : plan.recovery.forget) {
    BeginRetiring(folders_, folder, id, environment_.log);
    ForgetData({.group = id, .directory = folder});
  }
}

void ReplicaRemover::AwaitRecords() {
  for (const auto& [id, partition] : table_)
    awaited_.Add(id, partition->log().group()->self().incarnation,
                 !partition->log().directory().empty());
}

// Moved by hand, or on a disk that is not mounted. All that it promised is in that folder and in
// the journal, which keeps it for as long as the group is there.
void ReplicaRemover::SetAside(GroupId group) {
  raft::Group* replica = environment_.groups.Find(group);
  const std::string& folder = table_.Find(group)->log().directory();
  environment_.log.Error(
      "{}: the partition directory {} is missing, so this replica is offline; stop this broker and "
      "restore the directory, or the replica will be rebuilt once the other replicas have a quorum "
      "without it",
      DisplayName(*image_, group, folder), folder);
  fences_.Add(group, {replica->self().incarnation, folder + " is missing"});
  replica->SetAside();
}

void ReplicaRemover::Fence(GroupId group, const FencedReplica& replica) {
  ReplicaMachine* partition = table_.Find(group);
  const std::string directory = partition != nullptr ? partition->log().directory() : "";
  fences_.AddAndStore(group, replica, DisplayName(*image_, group, directory));
  if (partition != nullptr) {
    partition->Close();
    table_.Remove(group);
  }
  environment_.groups.CloseGroup(group);
}

// Once, when every record of the last run was applied again. Until then StaysFenced() kept them:
// also those of replicas that had left this broker, with their data, before it crashed.
void ReplicaRemover::ForgetFencesOfOthers() {
  if (image_->applied < metadata_last_ || std::exchange(replayed_, true)) return;
  for (const auto& [group, replica] : std::map(fences_.all())) {
    const auto* members = image_->FindMembers(group);
    const bool here = members && members->ReplicaOf(environment_.self).valid();
    if (!here && !environment_.groups.Find(group)) RemoveFenced(group);
  }
}

bool ReplicaRemover::Unfence(GroupId group) {
  if (!fences_.Remove(group)) return false;
  ForgetData({.group = group});  // the manifest of the fenced one, if it had a checkpoint
  return true;
}

void ReplicaRemover::RemoveAll() {
  std::vector<GroupId> all;
  for (const auto& [group, partition] : table_) all.push_back(group);
  for (const GroupId group : all) Remove(group);
  for (const auto& [group, fenced] : std::map(fences_.all())) RemoveFenced(group);
}

// An install of the metadata may have passed the removal of a replica without its being carried
// out. Each is judged once, by the first image that has its record; later ones bring a delta.
void ReplicaRemover::RemoveUnplaced() {
  std::vector<GroupId> gone;
  for (const GroupId id : awaited_.TakeUpTo(image_->applied)) {
    const auto* group = environment_.groups.Find(id);
    if (group && table_.Find(id) && WasUnplaced(id, group->self(), *image_)) gone.push_back(id);
  }
  // Records that are applied again may make a deleted topic of its name, and delete it again.
  for (const GroupId id : awaited_.with_folder()) {
    ReplicaMachine* partition = table_.Find(id);
    if (partition) folders_.owners().Reserve(partition->log().directory(), id);
  }
  if (gone.empty()) return;
  std::map<std::string, int> users;
  for (const auto& [id, partition] : table_) ++users[partition->log().directory()];
  for (GroupId id : gone) {
    environment_.log.Info(
        "{}: removing the local replica, which is no longer assigned to this broker",
        DisplayName(*image_, id, table_.Find(id)->log().directory()));
    // Its folder goes, too, unless a successor has the name already.
    const std::string directory = table_.Find(id)->log().directory();
    if (!directory.empty() && users[directory] == 1) folders_.owners().Reserve(directory, id);
    Remove(id);
  }
}

void ReplicaRemover::Remove(GroupId group) {
  ReplicaMachine* partition = table_.Find(group);
  if (!partition) return;
  const std::string& folder = partition->log().directory();
  Leftovers left{.group = group,
                 .directory = folders_.owners().Owns(group, folder) ? folder : "",
                 .staged = partition->snapshots().staged(),
                 .log = partition->snapshots().FolderInUse()};
  if (const KeptState* kept = partition->kept_state()) left.state_keys = kept->StoredKeys();
  // It was set aside. A later replica that is placed here, and missing, stays fenced.
  const raft::Group* replica = environment_.groups.Find(group);
  if (fences_.contains(group) && fences_.all().at(group).incarnation <= replica->self().incarnation)
    fences_.Remove(group);
  partition->Close();
  table_.Remove(group);
  RemoveFromJournal(std::move(left));
}

// Its entries would stay in the journal for ever, and the next topic of its name would wait for its
// folder.
void ReplicaRemover::RemoveFenced(GroupId group) {
  if (!fences_.contains(group)) return;
  // Offline replicas come in thousands, and FolderOf() walks all folders.
  const auto offline = fences_.offline().find(group);
  std::string folder = offline != fences_.offline().end() ? offline->second.folder
                                                          : folders_.owners().FolderOf(group);
  if (!folders_.owners().Owns(group, folder)) folder.clear();
  fences_.Remove(group);
  RemoveFromJournal({.group = group, .directory = std::move(folder)});
}

void ReplicaRemover::RemoveFromJournal(Leftovers left) {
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
void ReplicaRemover::ForgetData(const Leftovers& left) {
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
