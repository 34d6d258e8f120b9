#include "broker/node/stored_state.h"

#include <algorithm>
#include <set>
#include <utility>

#include "broker/membership/broker_lifecycle.h"
#include "metadata/image/directory_claim.h"
#include "raft/group/journal_log_store.h"

namespace kronika::broker {

Status StoredState::Load(Kv& kv) {
  const auto hold = LoadHold(kv);
  if (!hold) return std::unexpected(hold.error());
  hold_ = *hold;
  auto mark = kv.Get(kCheckpointKey);
  if (!mark) return std::unexpected(mark.error());
  auto decoded = DecodeMark(*mark);
  if (!decoded) return std::unexpected(decoded.error());
  mark_ = *decoded;
  KRONIKA_TRY(LoadReplicas(kv));
  auto image = metadata::StateMachine::Load(kv);
  if (!image) return std::unexpected(image.error());
  image_ = std::move(*image);
  if (!image_) return {};
  KRONIKA_TRY(CheckOwnClaim(self_, *image_->image));
  if (image_->replica.empty()) return {};
  auto replica = raft::DecodeReplicaRecord(image_->replica);
  if (!replica) return std::unexpected(replica.error());
  metadata_replica_ = std::move(*replica);
  return {};
}

Status StoredState::LoadReplicas(Kv& kv) {
  auto pairs = kv.Scan(kPartitionPrefix);
  if (!pairs) return std::unexpected(pairs.error());
  for (const auto& [key, value] : *pairs) {
    auto manifest = wal::DecodeManifest(AsBytes(value));
    if (!manifest) return std::unexpected(manifest.error());
    replicas_.manifests.emplace(manifest->group, std::move(*manifest));
  }
  auto fenced = kv.Scan(kFencedPrefix);
  if (!fenced) return std::unexpected(fenced.error());
  for (const auto& [key, value] : *fenced) {
    auto group = ParseFencedKey(key);
    if (!group) return std::unexpected(group.error());
    auto replica = DecodeFenced(value);
    if (!replica) return std::unexpected(replica.error());
    replicas_.fenced.emplace(*group, std::move(*replica));
  }
  auto states = kv.Scan(kStatePrefix);
  if (!states) return std::unexpected(states.error());
  replicas_.states = std::move(*states);
  return {};
}

wal::JournalBase StoredState::JournalBase() const {
  wal::JournalBase base{.mark = mark_};
  for (const auto& [group, manifest] : replicas_.manifests) base.applied[group] = manifest.applied;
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
    return Fail(ErrorCode::kFenced, why + "; this directory cannot be used again" +
                                        metadata::ReplaceAdvice(self_.broker));
  };
  if (!damaged.empty()) return lost(damaged.begin()->second.Describe());
  if (replicas_.verdict.Concerns(kMetadataGroup))
    return lost("the journal lost acknowledged records of the metadata group");
  if (metadata_group_.from == StartsFrom::kContradiction)
    return lost("the journal names an earlier replica of the metadata group");
  return {};
}

// Of the partitions whose segments the store knows, and of whose end the journal knows nothing,
// some folder has to be there; a single one that is missing concerns its partition alone.
void StoredState::CheckSegments(Files& segment_files, Done<void> done) const {
  std::set<std::string> expected;
  for (const auto& [group, manifest] : replicas_.manifests) {
    const auto found = replicas_.journal.find(group);
    const bool moves_on =
        found != replicas_.journal.end() &&
        (found->second.removed || found->second.created || found->second.installed);
    if (!manifest.segments.empty() && !moves_on && !replicas_.fenced.contains(group))
      expected.insert(manifest.directory);
  }
  if (expected.empty()) return done({});
  segment_files.List("", [self = self_.broker, expected = std::move(expected),
                          done = std::move(done)](auto entries) mutable {
    if (!entries) return done(std::unexpected(std::move(entries).error()));
    const bool any = std::ranges::any_of(
        *entries, [&](const DirEntry& entry) { return expected.contains(entry.name); });
    if (any) return done({});
    done(Fail(ErrorCode::kFenced,
              metadata::MissingPart(
                  fmt::format("{} is not in the folder of the topics, nor any other partition",
                              *expected.begin()),
                  self),
              "data directory"));
  });
}

}  // namespace kronika::broker
