#include "broker/node/stored_state.h"

#include <algorithm>
#include <set>
#include <utility>

#include "broker/membership/broker_lifecycle.h"
#include "broker/replicas/checkpointer.h"
#include "metadata/image/directory_claim.h"
#include "raft/group/journal_log_store.h"

namespace kronika::broker {

Status StoredState::Load(Kv& kv) {
  KRONIKA_ASSIGN(hold_, LoadHold(kv));
  KRONIKA_ASSIGN(auto mark, kv.Get(kCheckpointKey));
  KRONIKA_ASSIGN(mark_, DecodeMark(mark));
  KRONIKA_TRY(LoadReplicas(kv));
  KRONIKA_ASSIGN(image_, metadata::StateMachine::Load(kv));
  if (!image_) return {};
  KRONIKA_TRY(CheckOwnClaim(self_, *image_->image));
  if (image_->replica.empty()) return {};
  KRONIKA_ASSIGN(metadata_replica_, raft::DecodeReplicaRecord(image_->replica));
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
  return {};
}

wal::JournalBase StoredState::JournalBase() const {
  wal::JournalBase base{.mark = mark_};
  base.backlog_types = raft::JournalBacklogTypes();
  for (const auto& [group, manifest] : replicas_.manifests) {
    base.applied[group] = manifest.applied;
    base.replicas[group] = {manifest.generation, manifest.incarnation};
  }
  if (metadata_replica_) base.applied[kMetadataGroup] = metadata_replica_->start.index;
  return base;
}

Status StoredState::Replay(wal::OpenedJournal& opened) {
  std::map<GroupId, Error> damaged;  // groups whose records in the journal cannot be read
  replicas_.journal = raft::FromJournal(std::move(opened.groups), damaged);
  replicas_.verdict = std::move(opened.verdict);
  const auto found = replicas_.journal.find(kMetadataGroup);
  metadata_group_ = StartOf(kMetadataGroup, metadata_replica_ ? &*metadata_replica_ : nullptr,
                            found == replicas_.journal.end() ? nullptr : &found->second);
  const auto lost = [this](const std::string& why) {
    return Fail(ErrorCode::kFenced, why + "; this data directory cannot be used again" +
                                        metadata::ReplaceAdvice(self_.broker));
  };
  if (!damaged.empty()) return lost(damaged.begin()->second.Describe());
  if (replicas_.verdict.Concerns(kMetadataGroup))
    return lost("the journal lost acknowledged records of the cluster metadata");
  if (metadata_group_.from == StartsFrom::kContradiction)
    return lost(
        "the journal and the local store disagree: the journal belongs to an earlier metadata "
        "replica");
  return {};
}

// Of the partitions whose segments the store knows, and of whose end the journal knows nothing,
// some folder has to be there; a single one that is missing concerns its partition alone.
void StoredState::CheckSegments(Files& segment_files, Callback<void> done) {
  std::set<std::string> expected;
  for (const auto& [group, manifest] : replicas_.manifests) {
    const auto found = replicas_.journal.find(group);
    const bool moves_on =
        found != replicas_.journal.end() &&
        (found->second.removed || found->second.created || found->second.installed);
    if (!manifest.segments.empty() && !moves_on && !replicas_.fenced.contains(group))
      expected.insert(manifest.directory);
  }
  const auto has_segments = [](const auto& item) { return !item.second.segments.empty(); };
  const auto may_have_left_folder = [](const auto& item) { return item.second.removed; };
  if (std::ranges::none_of(replicas_.manifests, has_segments) &&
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
