// Groups at rest: when they fall asleep, what wakes them, and who vouches for them meanwhile. See
// sleep.h for what brokers tell each other of it.
//
// 1. A leader's group sleeps once everybody has everything and nothing came for a while; its
//    followers sleep because they are told so, if they find it true.
// 2. One beat stands for exactly the groups that sleep here and are led here: whoever stops leading
//    is awake before that, and named as woken in the next frame (SAFETY B5).
// 3. Ages are counted in ticks of this manager, as for groups that are awake (SAFETY B7).
#include <algorithm>

#include "base/planted.h"
#include "raft/core/membership.h"
#include "raft/group_manager.h"

namespace kronika::raft {
namespace {

// A start ends with thousands that fall asleep together: no tick takes them all.
constexpr int kFallenPerTickMax = 1000;

bool IsOn(const std::vector<ReplicaId>& replicas, BrokerId broker) {
  return std::ranges::find(replicas, broker, &ReplicaId::broker) != replicas.end();
}

}  // namespace

bool GroupManager::HasReplicaOn(const Group& group, BrokerId broker) {
  const Membership& members = group.status().membership;
  return IsOn(members.voters, broker) || IsOn(members.outgoing, broker) ||
         IsOn(members.learners, broker) || group.status().leader.broker == broker;
}

// ---- Falling asleep.

// Between two beats, when the answers to the last one are here.
void GroupManager::LetSleep() {
  int fallen = 0;
  for (auto at = awake_.begin(); at != awake_.end() && fallen < kFallenPerTickMax;) {
    if (SleepIfRested(*(at++)->second)) ++fallen;
  }
  if (fallen > 0) ScheduleTurnEnd();
}

bool GroupManager::SleepIfRested(Group& group) {
  if (!MaySleep(group) || !group.Rested()) return false;
  awake_.erase(group.id());
  LeadAsleep(group);
  return true;
}

// Clients wait for the metadata everywhere, and it is one group. Who is away is not waited for; its
// stream wakes all groups when it is back.
bool GroupManager::MaySleep(const Group& group) {
  if (group.id() == kMetadataGroup || group.status().role != Role::kLeader) return false;
  return std::ranges::all_of(group.status().replicas, [&](const ReplicaStatus& replica) {
    const PeerLink* link = Link(replica.id.broker);
    if (!link) return replica.id == group.self();
    return !link->up(Lane::kLiveness) || (link->sleep_out.session() != 0 && replica.active);
  });
}

void GroupManager::LeadAsleep(Group& group) {
  group.FallAsleep(ticks_);
  ++fallen_asleep_;
  const NodeStatus& status = group.status();
  for (const ReplicaStatus& replica : status.replicas) {
    if (replica.id == status.self) continue;
    PeerLink* link = Link(replica.id.broker);
    if (link->sleep_out.session() == 0) continue;
    link->beats_out.Forget(group.id());
    link->sleep_out.OnFallen(
        {group.id(), status.self.incarnation, replica.id.incarnation, status.term, status.last, 0},
        ticks_);
  }
}

// Its leader says that all have the same; if that is so here, too, nothing but silence can wake it.
bool GroupManager::FollowAsleep(PeerLink& link, const BeatGroup& fallen) {
  Group* group = Find(fallen.group);
  if (!group || group->self().incarnation != fallen.to) return false;
  // What was answered before counts for nobody: both begin anew when it wakes.
  link.beats_in.Forget(fallen.group);
  const Node& node = group->node();
  if (group->asleep() || !group->AtRest() || node.role() != Role::kFollower ||
      node.term() != fallen.term || node.leader() != ReplicaId{link.peer(), fallen.from} ||
      node.commit() != fallen.commit)
    return false;
  awake_.erase(fallen.group);
  group->FallAsleep(ticks_);
  link.sleep_in.OnFallen();
  return true;
}

// ---- Waking.

void GroupManager::Wake(Group& group) {
  WakeAs(group, false);
}

// `told`: because its leader's broker says so.
void GroupManager::WakeAs(Group& group, bool told) {
  if (!group.asleep()) return;
  Age(group);
  group.Wake();
  awake_.emplace(group.id(), &group);
  if (group.node().role() == Role::kLeader) {
    for (const ReplicaStatus& replica : group.status().replicas) {
      PeerLink* link = Link(replica.id.broker);
      if (!link) continue;
      link->beats_out.Forget(group.id());
      link->sleep_out.OnWoken(group.id());
    }
  } else if (PeerLink* link = Link(group.node().leader().broker)) {
    link->sleep_in.OnWoken(group.id(), told);
  }
  ScheduleTurnEnd();
}

void GroupManager::WakeAll() {
  for (auto& [id, group] : groups_) Wake(*group);
}

void GroupManager::WakeWith(BrokerId peer) {
  for (auto& [id, group] : groups_) {
    if (group->asleep() && HasReplicaOn(*group, peer)) Wake(*group);
  }
}

// `ticks` more are about to pass. No timer of an election, and no leader's patience with its
// quorum, is shorter than an election timeout.
void GroupManager::WakeForSilence(std::uint64_t ticks) {
  if (KRONIKA_PLANTED("silence-wakes-nobody")) return;
  const auto patience = static_cast<std::uint64_t>(options_.raft.election_timeout_ticks -
                                                   2 * options_.raft.heartbeat_ticks);
  for (auto& [id, link] : peers_) {
    if (link->sleep_out.IsSilent(ticks_ + ticks, patience) ||
        link->sleep_in.IsSilent(ticks_ + ticks, patience))
      WakeWith(id);
  }
}

void GroupManager::Age(Group& group) {
  if (!group.asleep()) return;
  group.Age(ticks_, [this, leads = group.status().role == Role::kLeader](BrokerId peer) {
    return SilenceOf(peer, leads);
  });
}

std::int64_t GroupManager::SilenceOf(BrokerId peer, bool led_here) {
  const PeerLink* link = Link(peer);
  if (KRONIKA_PLANTED("sleepers-never-age")) return 0;
  const std::uint64_t heard = !link      ? 0
                              : led_here ? link->sleep_out.heard()
                                         : link->sleep_in.heard();
  return static_cast<std::int64_t>(ticks_ - heard);
}

// ---- What peers say.

// Behind the beats and messages of the same frame, which are older or of groups that woke.
void GroupManager::TakeSleep(PeerLink& link, const SuperFrame& frame) {
  if (frame.sleep_answer) TakeSleepAnswer(link, *frame.sleep_answer);
  if (!frame.sleep) return;
  switch (link.sleep_in.Judge(*frame.sleep)) {
    case SleepReceiver::Verdict::kNext:
      return TakeSleepBeat(link, *frame.sleep);
    case SleepReceiver::Verdict::kForeign:
      return;
    case SleepReceiver::Verdict::kGap:
      WakeWith(link.peer());
      return link.sleep_in.Begin(rng_.Next() | 1);
  }
}

void GroupManager::TakeSleepBeat(PeerLink& link, const SleepBeat& beat) {
  for (const GroupId id : beat.woken) {
    Group* group = Find(id);
    if (group && group->asleep() && group->node().leader().broker == link.peer())
      WakeAs(*group, true);
  }
  link.sleep_in.OnBeat(ticks_);
  for (const BeatGroup& fallen : beat.fallen) {
    if (!FollowAsleep(link, fallen)) link.sleep_in.Refuse(fallen.group);
  }
}

void GroupManager::TakeSleepAnswer(PeerLink& link, const SleepAnswer& answer) {
  if (answer.session != link.sleep_out.session()) {
    WakeWith(link.peer());
    return link.sleep_out.Begin(answer.session);
  }
  for (const GroupId id : answer.woken) {
    Group* group = Find(id);
    if (group && group->node().role() == Role::kLeader) Wake(*group);
  }
  link.sleep_out.OnAnswer(ticks_);
}

}  // namespace kronika::raft
