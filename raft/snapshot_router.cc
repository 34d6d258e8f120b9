#include "raft/snapshot_router.h"

#include <algorithm>
#include <utility>

#include "raft/core/membership.h"

namespace kronika::raft {

SnapshotRouter::SnapshotRouter(const ManagerEnvironment& environment, const GroupsById& groups,
                               PeerTable& peers, const WriteAdmission& admission,
                               TurnScheduler& scheduler)
    : groups_(groups),
      peers_(peers),
      scheduler_(scheduler),
      sender_(environment.loop, environment.log, environment.rng.Next(), counters_,
              SenderHooks(environment.loop, admission)),
      receiver_(counters_, ReceiverHooks(admission)) {}

void SnapshotRouter::ShareLimits(const CopyLimits& limits) {
  move_limit_ = MoveLimit(limits.moves);
  sender_.ShareLimits(limits.installs);
}

InstallSender::Hooks SnapshotRouter::SenderHooks(Loop& loop, const WriteAdmission& admission) {
  return {.find = [this](GroupId id) { return groups_.Find(id); },
          .send = std::bind_front(&SnapshotRouter::SendChunk, this),
          .mark_dirty = [this](Group& group) { scheduler_.MarkDirty(group); },
          .wait =
              [this, &loop](const Group& group, ReplicaId to) {
                return IsThrottled(group, to) ? move_limit_.WaitFor(to.broker, loop.Now())
                                              : Duration::zero();
              },
          .awaited = std::bind_front(&SnapshotRouter::IsAwaited, this),
          .written = [&admission] { return admission.admitted_total(); },
          .name = [this](GroupId id) { return peers_.hooks().NameOf(id); }};
}

InstallReceiver::Hooks SnapshotRouter::ReceiverHooks(const WriteAdmission& admission) {
  const auto send = [this](BrokerId to, InstallAnswer answer) {
    PeerLink* link = peers_.Link(to, answer.link);
    if (!link) return;
    link->Open(Lane::kCatchUp).install_answers.push_back(std::move(answer));
    scheduler_.ScheduleTurnEnd();
  };
  return {.find = [this](GroupId id) { return groups_.Find(id); },
          .send = send,
          .room =
              [&admission](GroupId group) {
                if (group == kMetadataGroup) return Status();
                const Status room = admission.RoomOnDisk();
                return room ? admission.RoomFor(group) : room;
              }};
}

// An entry may be older than the replica, or than the size of its journal. An install passes no
// journal, and holds all that is applied.
bool SnapshotRouter::NeedsSnapshot(const Group& group, const Message& append) const {
  if (append.entries.empty()) return false;
  const std::size_t most = peers_.EntryBytesMaxOf(append.to.broker).value_or(SIZE_MAX);
  return std::ranges::any_of(append.entries, [&](const Entry& entry) {
    return entry.payload.size() > most && entry.index <= group.status().applied;
  });
}

bool SnapshotRouter::IsMoving(const Group& group, ReplicaId to) {
  return group.id() != kMetadataGroup && !group.status().membership.IsVoter(to);
}

void SnapshotRouter::SetUnderRepair(GroupId group, bool under_repair) {
  if (under_repair) {
    under_repair_.insert(group);
  } else {
    under_repair_.erase(group);
  }
}

bool SnapshotRouter::IsThrottled(const Group& group, ReplicaId to) const {
  return IsMoving(group, to) && !(exempts_repairs_ && under_repair_.contains(group.id()));
}

void SnapshotRouter::CountSent(const Group& group, ReplicaId to, std::size_t bytes) {
  if (IsThrottled(group, to)) return move_limit_.Spend(to.broker, bytes);
  if (IsMoving(group, to)) exempt_bytes_ += bytes;
}

bool SnapshotRouter::AdmitAppend(const Group& group, ReplicaId to, std::size_t bytes, Instant now) {
  if (IsThrottled(group, to)) return move_limit_.Take(to.broker, bytes, now) == Duration::zero();
  CountSent(group, to, bytes);
  return true;
}

void SnapshotRouter::OnGroupGone(GroupId group) {
  receiver_.OnGroupGone(group);
  sender_.OnGroupGone(group);
  under_repair_.erase(group);
}

// Producers gain nothing by a slow install if the group cannot commit without that replica.
bool SnapshotRouter::IsAwaited(Group& group, ReplicaId to) const {
  // A fenced replica is silent on a broker that lives.
  const std::vector<ReplicaStatus> replicas = group.node().status().replicas;
  const auto answers = [&](ReplicaId voter) {
    const auto found = std::ranges::find(replicas, voter, &ReplicaStatus::id);
    return peers_.IsLiveFor(group, voter.broker) && found != replicas.end() && found->active;
  };
  const auto lacks_majority = [&](const std::vector<ReplicaId>& voters) {
    const auto others = std::ranges::count_if(
        voters, [&](ReplicaId voter) { return voter != to && answers(voter); });
    return std::ranges::count(voters, to) > 0 && 2 * others <= std::ssize(voters);
  };
  const Membership& members = group.status().membership;
  return group.id() == kMetadataGroup || lacks_majority(members.voters) ||
         lacks_majority(members.outgoing);
}

void SnapshotRouter::Begin(Group& group, ReplicaId to) {
  // A broker that came back as a newer replica does not hold the older one; asking for it would
  // only keep the newer one from its own install.
  const auto members = AllReplicas(group.status().membership);
  const bool renewed = std::ranges::any_of(members, [&](ReplicaId member) {
    return member.broker == to.broker && member.incarnation > to.incarnation;
  });
  if (!renewed) return sender_.Begin(group, to);
  group.AwakeNode().OnInstallSent(to, Index{});
  scheduler_.MarkDirty(group);
}

PeerLink* SnapshotRouter::LinkOf(BrokerId peer, GroupId id) const {
  const Group* group = groups_.Find(id);
  return group != nullptr ? peers_.Link(peer, *group) : nullptr;
}

bool SnapshotRouter::SendChunk(BrokerId to, InstallChunk chunk) {
  PeerLink* link = LinkOf(to, chunk.group);
  if (!link || !link->up(Lane::kCatchUp)) return false;
  const std::size_t bytes = chunk.payload.size() + chunk.header.size();
  const Group* group = groups_.Find(chunk.group);
  if (group) CountSent(*group, {to, chunk.to}, bytes);
  link->Open(Lane::kCatchUp).install_chunks.push_back(std::move(chunk));
  link->Filled(Lane::kCatchUp, bytes);
  scheduler_.ScheduleTurnEnd();
  return true;
}

void SnapshotRouter::OnFrame(const PeerLink& link, SuperFrame& frame) {
  for (auto& chunk : frame.install_chunks) {
    chunk.link = link.id();
    receiver_.OnChunk(link.peer(), std::move(chunk));
  }
  for (const auto& answer : frame.install_answers) sender_.OnAnswer(link.peer(), answer);
}

void SnapshotRouter::OnLinkLost(const PeerLink& link) {
  const auto concerns = [&](GroupId group) { return LinkOf(link.peer(), group) == &link; };
  sender_.OnPeerLost(link.peer(), concerns);
  receiver_.OnPeerLost(link.peer(), concerns);
}

}  // namespace kronika::raft
