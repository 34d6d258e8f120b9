#include "raft/turns.h"

#include <algorithm>
#include <span>

namespace kronika::raft {
namespace {

constexpr int kDirtyRoundsMax = 8;  // then the loop gets a turn, so that liveness is never starved
constexpr std::size_t kGroupsPrefetchedTogether = 32;
// The groups that are awake share the memory of so many tails. What a follower lacks beyond its
// part is read from the journal.
constexpr std::size_t kWholeTailsMax = 256;

}  // namespace

Turns::Turns(const ManagerEnvironment& environment, const Parts& parts)
    : loop_(environment.loop),
      log_(environment.log),
      options_(parts.options),
      hooks_(parts.hooks),
      groups_(parts.groups),
      peers_(parts.peers),
      quiescence_(parts.quiescence),
      router_(parts.router),
      ticker_(parts.ticker) {}

void Turns::MarkDirty(Group& group) {
  Wake(group);
  if (group.MarkQueued()) dirty_.push_back(group.id());
  ScheduleTurnEnd();
}

void Turns::ScheduleTurnEnd() {
  if (turn_end_scheduled_ || halted_) return;
  turn_end_scheduled_ = true;
  scope_.Post([this] { EndTurn(); });
}

void Turns::ProcessDirty() {
  std::size_t left = options_.processed_groups_max;
  std::size_t prefetched = 0;  // at the front of the queue
  for (int round = 0; round < kDirtyRoundsMax; ++round) {
    for (std::size_t due = dirty_.size(); due > 0 && left > 0 && !halted_; --due, --left) {
      if (prefetched == 0) {
        prefetched = std::min({due, left, kGroupsPrefetchedTogether});
        groups_.Prefetch(std::span(dirty_.begin(), prefetched));
      }
      --prefetched;
      Group* group = groups_.Find(dirty_.front());
      dirty_.pop_front();
      if (group) group->shared_from_this()->Process();  // its state machine may close it
    }
  }
  // Its elections and commits wait behind no partitions.
  if (left > 0 || halted_) return;
  if (Group* metadata = groups_.Find(kMetadataGroup)) metadata->shared_from_this()->Process();
}

void Turns::EndTurn() {
  turn_end_scheduled_ = false;
  if (ticker_.is_slowed() && quiescence_.awake() > 0 && !halted_) {
    ticker_.SetSlowed(false);
    if (hooks_.rest_ended) hooks_.rest_ended();
  }
  ProcessDirty();
  router_.Flush();
  if (!dirty_.empty()) ScheduleTurnEnd();
}

void Turns::StatusChanged(Group& group) {
  if (group.active()) groups_.OnActive(group);
  group.AwakeNode().SetElectionRank(peers_.ElectionRank(group));
}

void Turns::LeadershipGained(const Group& group) {
  ++(group.status().by_transfer ? leaderships_gained_.by_transfer
                                : leaderships_gained_.by_election);
}

void Turns::StoreFailed(const Error& error) {
  if (hooks_.store_failed) hooks_.store_failed(error);
}

// Of two voters that differ neither knows who has the majority, so neither gives way.
void Turns::Diverged(const Divergence& divergence) {
  if (divergence.peer_leads && hooks_.diverged) return hooks_.diverged(divergence);
  if (!divergence_logged_.Next(loop_.Now())) return;
  log_.Error(
      "{}: the log of broker {} diverges from this broker's at Raft index {}, so neither will vote "
      "for the other. See \"An older copy was let in\" in docs/operate/recover.md",
      hooks_.NameOf(divergence.group), divergence.peer.value, divergence.from.value);
}

std::size_t Turns::TailBytes() const {
  return kWholeTailsMax * options_.raft.tail_bytes_max /
         std::max<std::size_t>(quiescence_.awake(), 1);
}

}  // namespace kronika::raft
