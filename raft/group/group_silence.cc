// When a replica keeps silent, and how it takes part again. See group.h.
#include <utility>

#include "base/check.h"
#include "raft/group/group.h"

namespace kronika::raft {

void Group::SetAside() {
  aside_ = true;
  silence_ = Silence::kAll;
  if (!active_) return;
  AwakeNode().StepDown();
  host_.MarkDirty(*this);
}

void Group::Freeze() {
  silence_ = Silence::kAll;
  if (!active_) return;
  AwakeNode().Retreat();
  host_.MarkDirty(*this);
}

bool Group::Settled() const {
  return active_ && !adopting_ && !queued_ && status_.durable == status_.last &&
         status_.applied == status_.commit;
}

void Group::GoOnAlone(Term term, std::uint64_t number) {
  KRONIKA_CHECK(silent() && Settled());
  AwakeNode().GoOnAlone(term, number, AppendTime());
  host_.MarkDirty(*this);
}

void Group::Release() {
  if (aside_) return;
  if (std::exchange(silence_, Silence::kNone) == Silence::kNone || !active_) return;
  CampaignAsFounder();
  // As when the first voter to ask is connected.
  const bool leaderless = !status_.leader.valid() && status_.membership.IsVoter(self_);
  if (!first_life_ && leaderless && host_.IsFirstLive(*this)) AwakeNode().Campaign();
  host_.MarkDirty(*this);
}

bool Group::LeavesOut(MessageType type) const {
  if (silence_ == Silence::kNone) return false;
  return type == MessageType::kPreVote || type == MessageType::kVote ||
         type == MessageType::kTimeoutNow;
}

}  // namespace kronika::raft
