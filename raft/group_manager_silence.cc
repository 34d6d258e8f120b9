// When replicas keep silent: until the cluster has taken this life of the directory (SAFETY D-8),
// and during a recovery (B14). See group_manager.h.
#include <utility>

#include "raft/group_manager.h"

namespace kronika::raft {

Silence GroupManager::SilenceFor(GroupId group) const {
  if (frozen_) return Silence::kAll;
  return group == kMetadataGroup ? metadata_silence_ : partition_silence_;
}

void GroupManager::ReleasePartitions() {
  if (std::exchange(partition_silence_, Silence::kNone) == Silence::kNone || frozen_) return;
  ForEachInSteps("the release of the partitions", [this](Group& group) {
    if (group.id() != kMetadataGroup && group.silent() && !frozen_) group.Release();
  });
}

void GroupManager::ReleaseVotes() {
  metadata_silence_ = Silence::kNone;
  if (Group* group = Find(kMetadataGroup); group && !frozen_) group->Release();
}

// Of two voters that differ neither knows who has the majority, so neither gives way.
void GroupManager::Diverged(const Divergence& divergence) {
  if (divergence.peer_leads && diverged_) return diverged_(divergence);
  if (!divergence_told_.Next(loop_.Now())) return;
  log_.Error(
      "group {}: broker {} has other entries than this one from index {} on, so the two do not "
      "elect each other. See \"An older copy was let in\" in recover.md",
      divergence.group.value, divergence.peer.value, divergence.from.value);
}

void GroupManager::Freeze() {
  if (std::exchange(frozen_, true)) return;
  for (auto& [id, group] : groups_) group->Freeze();
  ResetStreams();
}

void GroupManager::ResetStreams() {
  for (const auto& [peer, link] : peers_) {
    for (const Lane lane : {Lane::kLiveness, Lane::kData, Lane::kCatchUp})
      transport_.Reset(peer, lane);
  }
}

void GroupManager::Thaw() {
  if (!std::exchange(frozen_, false)) return;
  ResetStreams();  // of one whose hello was taken just before the freeze, frames are missing
  for (auto& [id, group] : groups_) {
    const Silence silence = SilenceFor(id);
    silence == Silence::kNone ? group->Release() : group->Hold(silence);
  }
}

}  // namespace kronika::raft
