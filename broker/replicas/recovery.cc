// See recovery.h.
#include "broker/replicas/recovery.h"

#include <algorithm>
#include <set>

#include "base/planted.h"
#include "broker/replicas/group_start.h"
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
  if (last.index <= restart.spec.recovered.start.index ||
      KRONIKA_PLANTED("start-cuts-what-is-referred-to"))
    return true;
  if (restart.install || restart.manifest.segments.empty()) return false;
  const wal::SegmentManifest& segment = restart.manifest.segments.back();
  std::uint64_t end = segment.bytes;
  for (const raft::Entry& entry : restart.spec.recovered.entries) {
    if (entry.index > last.index || entry.type != raft::EntryType::kData) continue;
    const auto header = wal::ParseBatchHeader(entry.payload.bytes());
    if (!header) return false;
    restart.written_ahead.push_back(*header);
    end += header->total_bytes;
  }
  const std::string name = wal::SegmentFileName(segment.base_offset, wal::SegmentFile::kLog);
  return last.payload.path == restart.manifest.directory + "/" + name &&
         end == std::uint64_t{last.payload.position} + last.payload.bytes;
}

void RestartOrFence(GroupId id, wal::Manifest* manifest, raft::RecoveredGroup* journal,
                    Recovery& out) {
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
  Recovery::Restart restart{std::move(start.spec), {}, std::move(start.install)};
  switch (start.from) {
    case StartsFrom::kNothing:
      return;  // leftovers of a replica that never existed
    case StartsFrom::kContradiction:
      out.fence[id] = {stored->self.incarnation, "the journal names an earlier replica"};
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
  if (journal != nullptr && !FindWrittenAhead(journal->last_reference, restart)) {
    out.fence[id] = {restart.spec.self.incarnation,
                     "the store is older than the journal's references into " +
                         journal->last_reference.payload.path};
    return;
  }
  out.restart.emplace(id, std::move(restart));
}

std::string DamageOf(GroupId id, const wal::JournalVerdict& verdict) {
  for (const wal::JournalDamage& damage : verdict.damages) {
    if (damage.in_segment && damage.groups.contains(id)) return damage.file + ": " + damage.what;
  }
  return "the journal lost records that this replica had acknowledged";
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
  if (held.verdict.Concerns(id)) {
    out.fence[id] = {newest, DamageOf(id, held.verdict)};
    return;
  }
  RestartOrFence(id, manifest, journal, out);
}

}  // namespace

bool WasUnplaced(GroupId group, raft::ReplicaId replica, const metadata::Image& image) {
  const auto place = image.FindGroup(group);
  const raft::ReplicaId placed =
      place ? place.partition->members.ReplicaOf(replica.broker) : raft::ReplicaId{};
  return replica != placed && replica.incarnation.value <= image.applied.value &&
         !KRONIKA_PLANTED("missed-removals-kept");
}

Recovery Recover(RecoveredReplicas& held, const metadata::Image& image, BrokerId self,
                 const Uuid& directory) {
  Recovery out;
  for (const GroupId id : GroupsWithTraces(held)) Judge(id, held, out);
  if (KRONIKA_PLANTED("missing-replica-created-again")) return out;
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
      out.fence[id] = {placed.incarnation, "its data is gone from this directory"};
    }
  });
  return out;
}

}  // namespace kronika::broker
