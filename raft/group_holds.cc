#include "raft/group_holds.h"

#include <utility>

#include "base/steps.h"
#include "raft/group_walk.h"

namespace kronika::raft {

void GroupHolds::ApplyTo(Group& group) const {
  if (stands_aside_) group.StandAside();
  group.Hold(SilenceFor(group.id()));
}

void GroupHolds::StandAside() {
  CheckOnLoop(loop_);
  stands_aside_ = true;
  for (const auto& [id, group] : groups_) group->StandAside();
}

Silence GroupHolds::SilenceFor(GroupId group) const {
  if (frozen_) return Silence::kAll;
  return group == kMetadataGroup ? metadata_silence_ : partition_silence_;
}

void GroupHolds::ReleasePartitions() {
  CheckOnLoop(loop_);
  if (std::exchange(partition_silence_, Silence::kNone) == Silence::kNone || frozen_) return;
  const auto release = [this](Group& group) {
    if (group.id() != kMetadataGroup && group.silent() && !frozen_) group.Release();
  };
  RunInSteps(scope_, "reactivating partitions", [this, release, walk = GroupWalk()]() mutable {
    return halted_ || walk.Step(groups_, release);
  });
}

void GroupHolds::ReleaseVotes() {
  CheckOnLoop(loop_);
  metadata_silence_ = Silence::kNone;
  if (Group* group = groups_.Find(kMetadataGroup); group && !frozen_) group->Release();
}

void GroupHolds::Freeze() {
  CheckOnLoop(loop_);
  if (std::exchange(frozen_, true)) return;
  for (const auto& [id, group] : groups_) group->Freeze();
  peers_.ResetStreams();
}

void GroupHolds::Thaw() {
  CheckOnLoop(loop_);
  if (!std::exchange(frozen_, false)) return;
  peers_.ResetStreams();  // of one whose hello was taken just before the freeze, frames are missing
  for (const auto& [id, group] : groups_) {
    const Silence silence = SilenceFor(id);
    silence == Silence::kNone ? group->Release() : group->Hold(silence);
  }
}

}  // namespace kronika::raft
