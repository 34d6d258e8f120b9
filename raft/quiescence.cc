#include "raft/quiescence.h"

#include <algorithm>
#include <map>
#include <utility>
#include <vector>

namespace kronika::raft {
namespace {

// Of election timeouts. A peer needs more than one to wake 100,000 groups.
constexpr int kGoneAfter = 3;
constexpr std::uint64_t kGroupsThatBeatTogether = 256;

// Groups with neighbouring ids beat in the same tick; the others spread over all ticks.
std::uint64_t BeatPhase(const Group& group) {
  return group.id().value / kGroupsThatBeatTogether;
}

bool IsOn(const std::vector<ReplicaId>& replicas, BrokerId broker) {
  return std::ranges::find(replicas, broker, &ReplicaId::broker) != replicas.end();
}

}  // namespace

bool HasReplicaOn(const Group& group, BrokerId broker) {
  const Membership& members = group.status().membership;
  return IsOn(members.voters, broker) || IsOn(members.outgoing, broker) ||
         IsOn(members.learners, broker) || group.status().leader.broker == broker;
}

std::size_t Quiescence::shifts() const {
  if (awake_.empty()) return 1;
  return (awake_.size() - 1) / options_.ticked_groups_max + 1;
}

bool Quiescence::VisitShift(GroupId& from, const std::function<void(Group&)>& visit) {
  for (const GroupId id : std::exchange(unvisited_, {})) {
    if (Group* group = groups_.Find(id); group != nullptr && group->asleep()) visit(*group);
  }
  return VisitAwake(from, visit);
}

bool Quiescence::VisitAwake(GroupId& from, const std::function<void(Group&)>& visit) {
  const std::size_t count = shifts();
  auto at = count == 1 ? awake_.begin() : awake_.lower_bound(from);
  for (std::size_t left = (awake_.size() + count - 1) / count; left > 0 && at != awake_.end();
       --left) {
    visit(*(at++)->second);
  }
  from = at == awake_.end() ? GroupId{} : at->first;
  return at == awake_.end();
}

void Quiescence::Tick(std::uint64_t ticks) {
  WakeForSilence(ticks);
  if (shifts() == 1) {
    for (auto at = awake_.begin(); at != awake_.end();) TickGroup(*(at++)->second, ticks_, ticks);
  } else {
    if (Group* metadata = groups_.Find(kMetadataGroup)) TickGroup(*metadata, ticks_, ticks);
    if (ticks > 0) TickShift(static_cast<int>(shifts() * ticks) - 1);
  }
  ticks_ += ticks;
}

void Quiescence::TickShift(int missed) {
  const Duration patience = options_.tick * options_.raft.election_timeout_ticks * kGoneAfter;
  std::vector<const PeerLink*> gone;
  for (const PeerLink* link : peers_.links()) {
    if (!peers_.HeardWithin(*link, patience)) gone.push_back(link);
  }
  const bool last = VisitAwake(next_shift_, [&](Group& group) {
    if (group.id() == kMetadataGroup) return;
    for (const PeerLink* link : gone) {
      if (peers_.Link(link->peer(), group) == link) group.AwakeNode().Miss(link->peer(), missed);
    }
    TickGroup(group, rounds_, 1);
  });
  if (last) ++rounds_;
}

// A leader falls asleep in place of a heartbeat, which would cost as much as sleeping and waking.
void Quiescence::TickGroup(Group& group, std::uint64_t passed, std::uint64_t ticks) {
  const auto beat = static_cast<std::uint64_t>(options_.raft.heartbeat_ticks);
  const std::uint64_t number = passed + BeatPhase(group);
  const bool beats = (number + ticks) % beat < ticks;
  if (beats && MayQuiesce(group) && group.Rested()) return QuiesceLeader(group);
  for (std::uint64_t i = 1; i <= ticks; ++i) group.Tick(number + i);
}

// Clients wait for the metadata everywhere, and it is one group. Who is away is not waited for; its
// stream wakes all groups when it is back.
bool Quiescence::MayQuiesce(const Group& group) const {
  if (group.id() == kMetadataGroup || group.status().role != Role::kLeader) return false;
  return std::ranges::all_of(group.status().replicas, [&](const ReplicaStatus& replica) {
    const PeerLink* link = peers_.Link(replica.id.broker, group);
    if (!link) return replica.id == group.self();
    // Nothing would wake the group to miss a replica that has only just left.
    if (!link->up(Lane::kLiveness)) return !replica.active;
    return link->sleep_out.session() != 0 && replica.active;
  });
}

void Quiescence::Quiesce(Group& group) {
  awake_.erase(group.id());
  unvisited_.insert(group.id());
  group.FallAsleep(ticks_);
}

void Quiescence::QuiesceLeader(Group& group) {
  Quiesce(group);
  ++fallen_asleep_;
  const NodeStatus& status = group.status();
  for (const ReplicaStatus& replica : status.replicas) {
    if (replica.id == status.self) continue;
    PeerLink* link = peers_.Link(replica.id.broker, group);
    if (link->sleep_out.session() == 0) continue;
    link->beats_out.Forget(group.id());
    link->sleep_out.OnFallen(
        {group.id(), status.self.incarnation, replica.id.incarnation, status.term, status.last, 0},
        ticks_);
  }
}

// Its leader says that all have the same; if that is so here, too, nothing but silence can wake it.
bool Quiescence::QuiesceFollower(PeerLink& link, const BeatGroup& fallen) {
  Group* group = groups_.Find(fallen.group);
  if (!group || group->self().incarnation != fallen.to || peers_.Link(link.peer(), *group) != &link)
    return false;
  // What was answered before counts for nobody: both begin anew when it wakes.
  link.beats_in.Forget(fallen.group);
  const Node& node = group->node();
  if (group->asleep() || !group->AtRest() || node.role() != Role::kFollower ||
      node.term() != fallen.term || node.leader() != ReplicaId{link.peer(), fallen.from} ||
      node.commit() != fallen.commit)
    return false;
  Quiesce(*group);
  link.sleep_in.OnFallen();
  return true;
}

void Quiescence::Wake(Group& group, bool by_leader) {
  if (!group.asleep()) return;
  Age(group);
  group.Wake();
  awake_.emplace(group.id(), &group);
  if (group.node().role() == Role::kLeader) {
    for (const ReplicaStatus& replica : group.status().replicas) {
      PeerLink* link = peers_.Link(replica.id.broker, group);
      if (!link) continue;
      link->beats_out.Forget(group.id());
      link->sleep_out.OnWoken(group.id());
    }
  } else if (PeerLink* link = peers_.Link(group.node().leader().broker, group)) {
    link->sleep_in.OnWoken(group.id(), by_leader);
  }
  scheduler_.ScheduleTurnEnd();
}

void Quiescence::OnStandstill() {
  for (const auto& [id, group] : groups_) Wake(*group);
  for (auto& [id, group] : awake_) group->AwakeNode().ResetLeases();
}

void Quiescence::WakeWith(BrokerId peer, const PeerLink* link) {
  if (asleep() == 0) return;
  for (const auto& [id, group] : groups_) {
    if (!group->asleep() || !HasReplicaOn(*group, peer)) continue;
    if (link == nullptr || peers_.Link(peer, *group) == link) Wake(*group);
  }
}

// `ticks` more are about to pass. No timer of an election, and no leader's patience with its
// quorum, is shorter than an election timeout.
void Quiescence::WakeForSilence(std::uint64_t ticks) {
  const auto patience = static_cast<std::uint64_t>(options_.raft.election_timeout_ticks -
                                                   2 * options_.raft.heartbeat_ticks);
  // All links of a peer that hangs fall silent together, and share one walk.
  std::map<BrokerId, std::vector<const PeerLink*>> silent;
  for (PeerLink* link : peers_.links()) {
    if (link->sleep_out.IsSilent(ticks_ + ticks, patience) ||
        link->sleep_in.IsSilent(ticks_ + ticks, patience))
      silent[link->peer()].push_back(link);
  }
  for (const auto& [peer, links] : silent) {
    if (asleep() == 0) return;
    for (const auto& [id, group] : groups_) {
      if (group->asleep() && HasReplicaOn(*group, peer) &&
          std::ranges::contains(links, peers_.Link(peer, *group)))
        Wake(*group);
    }
  }
}

void Quiescence::Age(Group& group) {
  if (!group.asleep()) return;
  group.Age(ticks_, [this, &group](BrokerId peer) { return SilenceOf(peer, group); });
}

std::int64_t Quiescence::SilenceOf(BrokerId peer, const Group& group) const {
  const PeerLink* link = peers_.Link(peer, group);
  const bool led_here = group.status().role == Role::kLeader;
  const std::uint64_t heard = !link      ? 0
                              : led_here ? link->sleep_out.heard()
                                         : link->sleep_in.heard();
  return static_cast<std::int64_t>(ticks_ - heard);
}

// Behind the beats and messages of the same frame, which are older or of groups that woke.
void Quiescence::OnFrame(PeerLink& link, const SuperFrame& frame) {
  if (frame.sleep_answer) OnAnswer(link, *frame.sleep_answer);
  if (!frame.sleep) return;
  switch (link.sleep_in.Judge(*frame.sleep)) {
    case SleepReceiver::Verdict::kNext:
      return OnHeartbeat(link, *frame.sleep);
    case SleepReceiver::Verdict::kForeign:
      return;
    case SleepReceiver::Verdict::kGap:
      WakeWith(link.peer(), &link);
      return link.sleep_in.Begin(rng_.Next() | 1);
  }
}

void Quiescence::OnHeartbeat(PeerLink& link, const SleepBeat& beat) {
  for (const GroupId id : beat.woken) {
    Group* group = groups_.Find(id);
    if (group && group->asleep() && group->node().leader().broker == link.peer())
      Wake(*group, true);
  }
  link.sleep_in.OnBeat(ticks_);
  for (const BeatGroup& fallen : beat.fallen) {
    if (!QuiesceFollower(link, fallen)) link.sleep_in.Refuse(fallen.group);
  }
}

void Quiescence::OnAnswer(PeerLink& link, const SleepAnswer& answer) {
  if (answer.session != link.sleep_out.session()) {
    WakeWith(link.peer(), &link);
    return link.sleep_out.Begin(answer.session);
  }
  for (const GroupId id : answer.woken) {
    Group* group = groups_.Find(id);
    if (group && group->node().role() == Role::kLeader) Wake(*group);
  }
  link.sleep_out.OnAnswer(ticks_);
}

}  // namespace kronika::raft
