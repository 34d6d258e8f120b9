#include "broker/node/stored_state.h"

#include <algorithm>
#include <set>
#include <utility>

#include "broker/membership/broker_lifecycle.h"
#include "broker/replicas/checkpointer.h"
#include "broker/replicas/folders/folder_table.h"
#include "metadata/image/directory_claim.h"
#include "raft/group/journal_log_store.h"

namespace kronika::broker {
namespace {

// What the store says of the folders in so many data directories.
Result<FoundFolders> LoadFolders(const Kv& kv, std::size_t dirs) {
  FoundFolders out;
  KRONIKA_ASSIGN(out.records, LoadPlacements(kv));
  for (const auto& [folder, placement] : out.records) {
    if (std::max(placement.dir, placement.wanted) < dirs) continue;
    return Fail(ErrorCode::kNotFound,
                fmt::format("{} lies in a further data directory that this broker has no record "
                            "of; list it in data_dirs, and mount its disk",
                            folder),
                "data directory");
  }
  if (dirs == 1) return out;
  KRONIKA_ASSIGN(const auto staged, kv.Scan(kStagedPrefix));
  for (const auto& [key, value] : staged) {
    // One that cannot be read fences its replica later, if the journal names it.
    if (auto manifest = wal::DecodeManifest(AsBytes(value)))
      out.installing.insert(std::move(manifest->directory));
  }
  return out;
}

}  // namespace

Status StoredState::Load(Kv& kv) {
  KRONIKA_ASSIGN(hold_, LoadHold(kv));
  KRONIKA_TRY(LoadJournalSet(kv));
  KRONIKA_TRY(LoadReplicas(kv));
  KRONIKA_ASSIGN(image_, metadata::StateMachine::Load(kv));
  if (!image_) return {};
  owners_.image = image_->image;
  KRONIKA_TRY(CheckOwnClaim(self_, *image_->image));
  if (image_->replica.empty()) return {};
  KRONIKA_ASSIGN(metadata_replica_, raft::DecodeReplicaRecord(image_->replica));
  return {};
}

Status StoredState::LoadJournalSet(const Kv& kv) {
  KRONIKA_ASSIGN(journal_set_, JournalSet::Load(kv));
  owners_.shards = journal_set_.shards;
  marks_.resize(journal_set_.size());
  for (ShardId shard = 0; shard < marks_.size(); ++shard) {
    KRONIKA_ASSIGN(const auto mark, kv.Get(journal_set_.CheckpointKey(shard)));
    KRONIKA_ASSIGN(marks_[shard], DecodeMark(mark));
  }
  return {};
}

Status StoredState::LoadReplicas(Kv& kv) {
  KRONIKA_ASSIGN(auto pairs, kv.Scan(kPartitionPrefix));
  for (const auto& [key, value] : pairs) {
    KRONIKA_ASSIGN(auto manifest, wal::DecodeManifest(AsBytes(value)));
    replicas_.manifests.emplace(manifest.group, std::move(manifest));
  }
  KRONIKA_ASSIGN(auto fenced, kv.Scan(kFencedPrefix));
  for (const auto& [key, value] : fenced) {
    KRONIKA_ASSIGN(auto group, ParseFencedKey(key));
    KRONIKA_ASSIGN(auto replica, DecodeFenced(value));
    replicas_.fenced.emplace(group, std::move(replica));
  }
  KRONIKA_ASSIGN(replicas_.states, kv.Scan(kStatePrefix));
  KRONIKA_ASSIGN(replicas_.removal_notes, RemovalNotes::Load(kv));
  return {};
}

void StoredState::FindFolders(const Kv& kv, RoutedFiles* routed, Callback<void> done) {
  routed_ = routed;
  Result<FoundFolders> found = LoadFolders(kv, routed != nullptr ? routed->dirs().size() : 1);
  if (!found) return done(std::unexpected(std::move(found).error()));
  if (routed == nullptr) return done({});
  auto plan = [this, found = *std::move(found), done = std::move(done)](auto listings) mutable {
    if (!listings) return done(std::unexpected(std::move(listings).error()));
    found.listings = *std::move(listings);
    std::set<std::string> of_replicas;
    // Of two manifests of one folder, that of the later group is not a leftover.
    for (const auto& [group, manifest] : replicas_.manifests) {
      found.manifests[manifest.directory] = &manifest;
      of_replicas.insert(manifest.directory);
    }
    of_replicas.insert(found.installing.begin(), found.installing.end());
    placement_plan_ = PlanPlacements(found);
    routed_->placements()->Load(placement_plan_.placements, of_replicas);
    done({});
  };
  ListFolders(routed->dirs(), std::move(plan));
}

bool StoredState::IsOffline(const std::string& path) const {
  return routed_ != nullptr && routed_->placements()->IsOffline(path.substr(0, path.find('/')));
}

wal::JournalBase StoredState::JournalBase(ShardId shard) const {
  wal::JournalBase base{.mark = marks_[shard]};
  base.backlog_types = raft::JournalBacklogTypes();
  for (const auto& [group, manifest] : replicas_.manifests) {
    // Only the main journal can show whether a group that the image lacks is its own.
    const bool may_be_main = shard == kMainShard && !(image_ && image_->image->FindGroup(group));
    if (!may_be_main && owners_.Of(group) != shard) continue;
    base.applied[group] = manifest.applied;
    base.replicas[group] = {manifest.generation, manifest.incarnation};
  }
  if (metadata_replica_ && shard == kMainShard)
    base.applied[kMetadataGroup] = metadata_replica_->start.index;
  return base;
}

std::map<GroupId, CheckpointedReplica> StoredState::Checkpointed() const {
  std::map<GroupId, CheckpointedReplica> out;
  for (const auto& [group, manifest] : replicas_.manifests)
    out[group] = {{manifest.generation, manifest.incarnation}, manifest.applied};
  if (const auto& stored = metadata_replica_)
    out[kMetadataGroup] = {{stored->generation, stored->self.incarnation}, stored->start.index};
  return out;
}

std::string StoredState::MergeJournals(std::vector<wal::OpenedJournal>& opened) {
  for (ShardId shard = 0; shard < opened.size(); ++shard) {
    std::map<GroupId, Error> damaged;  // groups whose records in the journal cannot be read
    auto groups = raft::FromJournal(std::move(opened[shard].groups), damaged);
    if (!damaged.empty()) return damaged.begin()->second.Describe();
    const bool names_owners = shard == kMainShard && opened.size() > 1;
    if (names_owners) {
      for (const auto& [group, log] : groups) owners_.in_main_journal.insert(group);
    }
    replicas_.journal.merge(groups);
    if (!groups.empty()) return "two journals have records of the same partition";
    for (wal::JournalDamage& damage : opened[shard].verdict.damages) {
      // It may hide the votes of a replica that is newer than the stored image, and has no trace.
      if (damage.all_groups && shard != kMainShard)
        return raft::NameOfJournal(shard) + " lost acknowledged records of unknown partitions";
      if (names_owners) owners_.in_main_journal.insert(damage.groups.begin(), damage.groups.end());
      replicas_.verdict.damages.push_back(std::move(damage));
    }
    replicas_.verdict.begun_anew.merge(opened[shard].verdict.begun_anew);
  }
  return "";
}

Status StoredState::Replay(std::vector<wal::OpenedJournal>& opened) {
  const std::string unusable = MergeJournals(opened);
  const auto found = replicas_.journal.find(kMetadataGroup);
  metadata_group_ = StartOf(kMetadataGroup, metadata_replica_ ? &*metadata_replica_ : nullptr,
                            found == replicas_.journal.end() ? nullptr : &found->second);
  const auto lost = [this](const std::string& why) {
    return Fail(ErrorCode::kFenced, why + "; this data directory cannot be used again" +
                                        metadata::ReplaceAdvice(self_.broker));
  };
  if (!unusable.empty()) return lost(unusable);
  if (replicas_.verdict.Concerns(kMetadataGroup))
    return lost("the journal lost acknowledged records of the cluster metadata");
  if (metadata_group_.from == StartsFrom::kContradiction)
    return lost(
        "the journal and the local store disagree: the journal belongs to an earlier metadata "
        "replica");
  return {};
}

void StoredState::CheckSegments(Kv& kv, Files& segment_files, Callback<void> done) {
  if (routed_ == nullptr) return CheckFolders(segment_files, std::move(done));
  CarryOut(std::move(placement_plan_), routed_->dirs(), kv,
           [this, &segment_files, done = std::move(done)](Status carried_out) mutable {
             if (!carried_out) return done(std::move(carried_out));
             CheckFolders(segment_files, std::move(done));
           });
}

// Of the partitions whose segments the store knows, and of whose end the journal knows nothing,
// some folder has to be there; a single one that is missing concerns its partition alone.
void StoredState::CheckFolders(Files& segment_files, Callback<void> done) {
  std::set<std::string> expected;
  for (const auto& [group, manifest] : replicas_.manifests) {
    const auto found = replicas_.journal.find(group);
    const bool moves_on =
        found != replicas_.journal.end() &&
        (found->second.removed || found->second.created || found->second.installed);
    // A further directory is known by its stamp, and its loss concerns only its own replicas.
    const bool is_further =
        routed_ != nullptr && routed_->placements()->Find(manifest.directory).dir != kFirstDataDir;
    if (!manifest.segments.empty() && !moves_on && !is_further && !replicas_.fenced.contains(group))
      expected.insert(manifest.directory);
  }
  const auto has_segments = [](const auto& item) { return !item.second.segments.empty(); };
  const auto may_have_left_folder = [](const auto& item) { return item.second.removed; };
  const bool may_salvage = image_ && BeginsGeneration(*image_->image);
  if (!may_salvage && std::ranges::none_of(replicas_.manifests, has_segments) &&
      std::ranges::none_of(replicas_.journal, may_have_left_folder))
    return done({});
  segment_files.List("", [this, expected = std::move(expected),
                          done = std::move(done)](auto entries) mutable {
    if (!entries) return done(std::unexpected(std::move(entries).error()));
    auto& folders = replicas_.folders.emplace();
    for (DirEntry& entry : *entries) folders.insert(std::move(entry.name));
    const bool any = std::ranges::any_of(
        expected, [&](const std::string& name) { return folders.contains(name); });
    if (any || expected.empty()) return done({});
    done(Fail(ErrorCode::kFenced,
              metadata::MissingPart(
                  fmt::format("the topics directory contains neither {} nor any other partition",
                              *expected.begin()),
                  self_.broker),
              "data directory"));
  });
}

}  // namespace kronika::broker
