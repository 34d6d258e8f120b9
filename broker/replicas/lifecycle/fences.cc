// See fences.h.
#include "broker/replicas/lifecycle/fences.h"

#include <ranges>

#include "metadata/image/directory_claim.h"

namespace kronika::broker {

std::shared_ptr<const std::vector<GroupId>> Fences::groups() const {
  if (!groups_ && !fenced_.empty())
    groups_ = std::make_shared<std::vector<GroupId>>(std::from_range, std::views::keys(fenced_));
  return groups_;
}

void Fences::AddAndStore(GroupId group, const FencedReplica& replica, std::string_view name) {
  log_.Error(
      "{}: this replica is fenced (offline): {}; it will be rebuilt automatically once the other "
      "replicas have a quorum without it",
      name, replica.why);
  Add(group, replica);
  KvBatch batch;
  batch.Put(FencedKey(group), EncodeFenced(replica));
  kv_.Apply(std::move(batch), Durability::kBuffered, [](Status) {});
}

// The next checkpoint syncs the store before it frees the journal's record of term and vote.
void Fences::AwaitFiles(const wal::Manifest& manifest, std::string_view name) {
  log_.Error(
      "{}: this replica is fenced (offline): {}; stop this broker and restore the intact files, or "
      "the replica will be rebuilt once the other replicas have a quorum without it",
      name, fenced_.at(manifest.group).why);
  KvBatch batch;
  batch.Put(PartitionKey(manifest.group), wal::EncodeManifest(manifest));
  kv_.Apply(std::move(batch), Durability::kBuffered, [](const Status&) {});
}

void Fences::AwaitDataDir(const wal::Manifest& manifest, const std::string& path, KvBatch batch) {
  Add(manifest.group, {manifest.incarnation, "its data directory " + path + " is offline"});
  OfflineReplica& offline = offline_[manifest.group] = {manifest.directory};
  for (const wal::SegmentManifest& segment : manifest.segments) offline.bytes += segment.bytes;
  batch.Put(PartitionKey(manifest.group), wal::EncodeManifest(manifest));
  kv_.Apply(std::move(batch), Durability::kBuffered, [](const Status&) {});
}

void Fences::RemoveStored(GroupId group) {
  KvBatch batch;
  batch.Delete(FencedKey(group));
  kv_.Apply(std::move(batch), Durability::kBuffered, [](Status) {});
}

// A crash may have left the image behind the record that placed the replica, which is then applied
// again: made once more under its old incarnation it would vote without what it had acknowledged
// (SAFETY A3). That the partition was deleted is final.
bool Fences::StaysFenced(GroupId group, const metadata::PartitionRef& place,
                         const metadata::Image& image, Index metadata_last) const {
  if (!place || !fenced_.contains(group)) return false;
  const raft::ReplicaId self = place.partition->members.ReplicaOf(self_);
  const bool same =
      metadata::PlacedIn(image, self, directory_) && self.incarnation.value <= metadata_last.value;
  return same || image.applied <= metadata_last;
}

}  // namespace kronika::broker
