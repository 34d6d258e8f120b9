// Replicas that may answer nothing any more: their data is damaged or gone (SAFETY A11).
#include "base/planted.h"
#include "broker/model/store_keys.h"
#include "broker/replicas/replicas.h"
#include "metadata/image/directory_claim.h"

namespace kronika::broker {

// Found while the partition is at work: it lives on until the turn ends.
void Replicas::FenceSoon(GroupId group, const Error& error) {
  scope_.Post([this, group, why = error.Describe()] {
    const raft::Group* replica = environment_.groups.Find(group);
    if (replica != nullptr) Fence(group, {replica->self().incarnation, why});
  });
}

// No vote, no acknowledgement, no leadership, no read: until the controller gives it a new
// incarnation (broker/replicas/replica_repairs.h), which begins with an empty folder.
void Replicas::Fence(GroupId group, const FencedReplica& replica) {
  environment_.log.Error(
      "group {}: this replica is fenced and answers nothing: {}; it is copied anew once the others "
      "are a majority without it",
      group.value, replica.why);
  fenced_[group] = replica;
  KvBatch batch;
  batch.Put(FencedKey(group), EncodeFenced(replica));
  environment_.kv.Apply(std::move(batch), Durability::kBuffered, [](Status) {});
  if (Replica* partition = FindGroup(group)) {
    partition->Close();
    partitions_.erase(group);
  }
  environment_.groups.CloseGroup(group);
}

// A folder that was removed while the broker was off would count as a copy until somebody reads it.
void Replicas::LookForFolders(const std::set<std::string>& there) {
  for (const auto& [group, partition] : partitions_) {
    if (partition->LogBytes() == 0 || there.contains(partition->directory())) continue;
    if (partition->log().AllInSegments()) {
      SetAside(group);
      continue;
    }
    // What the reading finds fences the replica.
    partition->Read(
        {.offset = partition->Status().log_start_offset, .bytes_max = 1, .first_batch_whole = true},
        [](const ReadResult&) {});
  }
}

// Moved by hand, or on a disk that is not mounted. All that it promised is in that folder and in
// the journal, which keeps it for as long as the group is there.
void Replicas::SetAside(GroupId group) {
  raft::Group* replica = environment_.groups.Find(group);
  const std::string& folder = FindGroup(group)->directory();
  environment_.log.Error(
      "group {0}: the folder {1} is gone, and this replica answers nothing: put it back while this "
      "broker is stopped; else it is copied anew once the others are a majority without it",
      group.value, folder);
  fenced_[group] = {replica->self().incarnation, folder + " is gone"};
  replica->SetAside();
}

// A crash may have left the image behind the record that placed the replica, which is then applied
// again: made once more under its old incarnation it would vote without what it had acknowledged
// (SAFETY A3). That the partition was deleted is final.
bool Replicas::StaysFenced(GroupId group, const metadata::PartitionRef& place,
                           const metadata::Image& image) const {
  if (!place || !fenced_.contains(group) || KRONIKA_PLANTED("fenced-replica-founded-again"))
    return false;
  const raft::ReplicaId self = place.partition->members.ReplicaOf(environment_.self);
  const bool same = metadata::PlacedIn(image, self, environment_.directory) &&
                    self.incarnation.value <= metadata_last_.value;
  return same || image.applied <= metadata_last_;
}

// Until then StaysFenced() kept them: also those of replicas that had left this broker, with their
// data, before it crashed.
void Replicas::ForgetFencesOfOthers(const metadata::Image& image) {
  for (const auto& [group, replica] : std::map(fenced_)) {
    const auto* members = image.FindMembers(group);
    const bool here = members && members->ReplicaOf(environment_.self).valid();
    if (!here && !environment_.groups.Find(group)) RemoveFenced(group);
  }
}

void Replicas::ForgetFence(GroupId group) {
  KvBatch batch;
  batch.Delete(FencedKey(group));
  environment_.kv.Apply(std::move(batch), Durability::kBuffered, [](Status) {});
}

bool Replicas::Unfence(GroupId group) {
  if (fenced_.erase(group) == 0) return false;
  ForgetData({.group = group});  // the manifest of the fenced one, if it had a checkpoint
  return true;
}

}  // namespace kronika::broker
