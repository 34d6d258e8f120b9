// See recovery.h.
#include "broker/replicas/start/recovery.h"

#include <algorithm>
#include <set>

#include "broker/disks/salvage.h"
#include "broker/replicas/folders/folder_table.h"
#include "broker/replicas/start/group_start.h"
#include "metadata/image/directory_claim.h"
#include "raft/group/replica_record.h"
#include "wal/log/segment/names.h"

namespace kronika::broker {
namespace {

template <class Value>
Value* Find(std::map<GroupId, Value>& map, GroupId id) {
  const auto found = map.find(id);
  return found == map.end() ? nullptr : &found->second;
}

// Nothing else may be left of a replica than that it is fenced, or that damaged records were its.
std::set<GroupId> GroupsWithTraces(const RecoveredReplicas& held) {
  std::set<GroupId> out;
  for (const auto& [id, group] : held.journal) out.insert(id);
  for (const auto& [id, manifest] : held.manifests) out.insert(id);
  for (const auto& [id, fenced] : held.fenced) out.insert(id);
  for (const auto& damage : held.verdict.damages)
    out.insert(damage.groups.begin(), damage.groups.end());
  out.erase(kMetadataGroup);
  return out;
}

// A later replica began here: what says that the earlier one is fenced should be gone, and came
// back because the store's deletes are not synced.
bool Succeeds(Incarnation newest, const FencedReplica& fenced) {
  return fenced.incarnation.value != 0 && newest > fenced.incarnation;
}

// False: they do not lie behind the manifest's end, so opening the log would remove them.
bool FindWrittenAhead(const wal::LastReference& last, Recovery::Restart& restart) {
  if (last.index <= restart.spec.recovered.start.index) return true;
  if (restart.install || restart.manifest.segments.empty()) return false;
  const wal::SegmentManifest& segment = restart.manifest.segments.back();
  const std::uint64_t committed_bytes = restart.backlog ? restart.backlog->written_ahead_bytes : 0;
  restart.written_ahead.committed_bytes = static_cast<std::uint32_t>(committed_bytes);
  std::uint64_t end = segment.bytes + committed_bytes;
  for (const raft::Entry& entry : restart.spec.recovered.entries) {
    if (entry.index > last.index || entry.type != raft::EntryType::kData) continue;
    const auto header = wal::ParseBatchHeader(entry.payload.bytes());
    if (!header) return false;
    restart.written_ahead.batches.push_back(*header);
    end += header->total_bytes;
  }
  const std::string name = wal::SegmentFileName(segment.base_offset, wal::SegmentFile::kLog);
  return last.payload.path == restart.manifest.directory + "/" + name &&
         end == std::uint64_t{last.payload.position} + last.payload.bytes;
}

// Empty: none is known to be missing or damaged.
std::string UnreadableFiles(const Recovery::Restart& restart, const RecoveredReplicas& held) {
  for (const wal::JournalDamage& damage : held.verdict.damages) {
    if (damage.in_segment && damage.groups.contains(restart.spec.id))
      return damage.file + ": " + damage.what;
  }
  const wal::Manifest& manifest = restart.manifest;
  const bool appends =
      !restart.install && (restart.backlog || !restart.spec.recovered.entries.empty());
  const bool gone =
      !manifest.segments.empty() && held.folders && !held.folders->contains(manifest.directory);
  return appends && gone ? "the partition directory " + manifest.directory + " is missing" : "";
}

void RestartOrFence(GroupId id, RecoveredReplicas& held, Recovery& out) {
  raft::RecoveredGroup* journal = Find(held.journal, id);
  wal::Manifest* manifest = Find(held.manifests, id);
  std::optional<raft::ReplicaRecord> stored;
  if (manifest) {
    auto record = raft::DecodeReplicaRecord(manifest->replica);
    if (!record) {
      out.fence[id] = {manifest->incarnation, record.error().Describe()};
      return;
    }
    stored = std::move(*record);
  }
  GroupStart start = StartOf(id, stored ? &*stored : nullptr, journal);
  Recovery::Restart restart{
      std::move(start.spec), {}, std::move(start.install), std::move(start.backlog)};
  switch (start.from) {
    case StartsFrom::kNothing:
      return;  // leftovers of a replica that never existed
    case StartsFrom::kContradiction:
      out.fence[id] = {stored->self.incarnation,
                       "the journal belongs to an earlier replica of this partition"};
      return;
    case StartsFrom::kStore:
      restart.manifest = std::move(*manifest);
      break;
    case StartsFrom::kJournal:
      if (manifest) out.forget[id] = "";
      restart.manifest = {.group = id,
                          .generation = restart.spec.generation,
                          .incarnation = restart.spec.self.incarnation};
      break;
  }
  if (std::string why = UnreadableFiles(restart, held); !why.empty()) {
    out.fence[id] = {restart.spec.self.incarnation, std::move(why)};
    if (start.from == StartsFrom::kStore && !restart.install)
      out.awaits_files[id] = WithHardState(std::move(restart.manifest), restart.spec);
    return;
  }
  if (journal != nullptr && !FindWrittenAhead(journal->last_reference, restart)) {
    out.fence[id] = {restart.spec.self.incarnation,
                     "the local store is older than the journal, which refers to " +
                         journal->last_reference.payload.path};
    return;
  }
  out.restart.emplace(id, std::move(restart));
}

bool OnlyInSegments(GroupId id, const wal::JournalVerdict& verdict) {
  return std::ranges::all_of(verdict.damages, [id](const wal::JournalDamage& damage) {
    return damage.in_segment || (!damage.all_groups && !damage.groups.contains(id));
  });
}

void Judge(GroupId id, RecoveredReplicas& held, Recovery& out) {
  raft::RecoveredGroup* journal = Find(held.journal, id);
  wal::Manifest* manifest = Find(held.manifests, id);
  if (journal && journal->removed) {
    if (manifest) out.forget[id] = manifest->directory;
    if (held.fenced.contains(id)) out.forget_fences.push_back(id);
    return;
  }
  Incarnation newest = manifest ? manifest->incarnation : Incarnation{};
  if (journal && journal->created) newest = std::max(newest, journal->created->self.incarnation);
  if (const FencedReplica* fenced = Find(held.fenced, id)) {
    if (!Succeeds(newest, *fenced)) {
      out.fence[id] = *fenced;
      return;
    }
    out.forget_fences.push_back(id);
  }
  if (held.verdict.Concerns(id) && (manifest == nullptr || !OnlyInSegments(id, held.verdict))) {
    out.fence[id] = {newest, "the journal lost records that this replica had acknowledged"};
    return;
  }
  RestartOrFence(id, held, out);
}

// A crash can come between a replica's removal and that of its folder, before the replica's first
// checkpoint or after its manifest was deleted. Then only the image names the folder.
std::map<std::string, GroupId> FoldersOfRemoved(const RecoveredReplicas& held,
                                                const metadata::Image& image) {
  std::map<std::string, GroupId> out;
  for (const auto& [id, journal] : held.journal) {
    const auto place = journal.removed ? image.FindGroup(id) : metadata::PartitionRef{};
    if (!place || !held.folders) continue;
    auto folder = wal::PartitionDirectory(place.topic->FolderPrefix(), place.partition->number);
    if (held.folders->contains(folder)) out.emplace(std::move(folder), id);
  }
  for (const auto& [id, manifest] : held.manifests) out.erase(manifest.directory);
  return out;
}

// The journal gets a recovery's removal of a replica together with the creation of its successor.
// A crash before the folder's rename would leave the files to the successor, which clears them. It
// needs none of them until it has a checkpoint or an install, and neither precedes the rename.
std::map<std::string, GroupId> FoldersToSalvage(const RecoveredReplicas& held,
                                                const metadata::Image& image) {
  std::map<std::string, GroupId> out;
  if (!BeginsGeneration(image) || !held.folders) return out;
  const auto is_of_recovery = [&](Incarnation incarnation) {
    return incarnation.value >= image.metadata_group.metadata_index;
  };
  for (const auto& [id, journal] : held.journal) {
    const metadata::PartitionRef place = image.FindGroup(id);
    if (!place || !journal.created || journal.installed) continue;
    if (!is_of_recovery(journal.created->self.incarnation)) continue;
    const auto stored = held.manifests.find(id);
    if (stored != held.manifests.end() && is_of_recovery(stored->second.incarnation)) continue;
    const Salvage salvage =
        Salvage::Of(wal::PartitionDirectory(place.topic->FolderPrefix(), place.partition->number),
                    id, image.generation);
    if (held.folders->contains(salvage.folder) && !held.folders->contains(salvage.name))
      out.emplace(salvage.folder, id);
  }
  for (const auto& [id, manifest] : held.manifests) {
    const auto found = out.find(manifest.directory);
    if (found != out.end() && found->second != id) out.erase(found);
  }
  return out;
}

// A group that is newer than the image may have taken over any folder name. Without a manifest,
// its files matter only if they came with an install, or if it is fenced.
bool MayHaveFilesInUnknownFolder(const Recovery& recovery, const metadata::Image& image) {
  const auto is_unknown = [&](const auto& each) { return !image.FindGroup(each.first); };
  const auto installed = [&](const auto& each) { return each.second.install && is_unknown(each); };
  return std::ranges::any_of(recovery.fence, is_unknown) ||
         std::ranges::any_of(recovery.restart, installed);
}

}  // namespace

wal::Manifest WithHardState(wal::Manifest manifest, const raft::GroupSpec& spec) {
  raft::HardState hard_state = spec.recovered.hard_state;
  hard_state.commit = std::min(hard_state.commit, spec.recovered.start.index);
  manifest.replica =
      raft::EncodeReplicaRecord({spec.generation, spec.self, hard_state, spec.recovered.start});
  return manifest;
}

bool WasUnplaced(GroupId group, raft::ReplicaId replica, const metadata::Image& image) {
  const auto place = image.FindGroup(group);
  const raft::ReplicaId placed =
      place ? place.partition->members.ReplicaOf(replica.broker) : raft::ReplicaId{};
  return replica != placed && replica.incarnation.value <= image.applied.value;
}

Recovery Recover(RecoveredReplicas& held, const metadata::Image& image, BrokerId self,
                 const Uuid& directory) {
  Recovery out;
  for (const auto& [index, id] : held.removal_notes) {
    const bool has_successor =
        held.journal.contains(id) || held.manifests.contains(id) || held.fenced.contains(id);
    if (index > image.applied && !has_successor) held.journal[id].removed = true;
  }
  const auto left_behind = FoldersOfRemoved(held, image);
  const auto to_salvage = FoldersToSalvage(held, image);
  for (const GroupId id : GroupsWithTraces(held)) Judge(id, held, out);
  for (const auto& [folder, id] : to_salvage) {
    if (out.restart.contains(id)) out.forget[id] = folder;
  }
  if (!MayHaveFilesInUnknownFolder(out, image)) {
    for (const auto& [folder, id] : left_behind) out.forget.emplace(id, folder);
  }
  image.groups.ForEach([&](GroupId id, const metadata::GroupPlace&) {
    const auto place = image.FindGroup(id);
    const auto placed = place ? place.partition->members.ReplicaOf(self) : raft::ReplicaId{};
    if (!place || !metadata::PlacedIn(image, placed, directory)) return;
    const auto* made = Find(out.restart, id);
    const auto* journal = Find(held.journal, id);
    if (made && !WasUnplaced(id, made->spec.self, image)) return;
    if (out.fence.contains(id) || (journal && journal->removed)) return;
    if (placed.incarnation.value > held.carried_out.value) {
      out.create[id] = placed;
    } else {
      out.fence[id] = {placed.incarnation, "its data is missing from the data directory"};
    }
  });
  return out;
}

}  // namespace kronika::broker
