// When a replica needs an install, and the ways of its chunks and answers. See group_manager.h.
#include <algorithm>
#include <utility>

#include "base/planted.h"
#include "raft/core/membership.h"
#include "raft/group_manager.h"

namespace kronika::raft {

InstallSender::Hooks GroupManager::SenderHooks() {
  return {.find = std::bind_front(&GroupManager::Find, this),
          .send = std::bind_front(&GroupManager::SendChunk, this),
          .mark_dirty = [this](Group& group) { MarkDirty(group); },
          .wait =
              [this](const Group& group, ReplicaId to) {
                return IsMoving(group, to) ? move_limit_.WaitFor(to.broker, loop_.Now())
                                           : Duration::zero();
              },
          .awaited = std::bind_front(&GroupManager::IsAwaited, this),
          .written = [this] { return admission_.admitted_total(); }};
}

InstallReceiver::Hooks GroupManager::ReceiverHooks() {
  const auto send = [this](BrokerId to, InstallAnswer answer) {
    PeerLink* link = Link(to);
    if (!link) return;
    link->Open(Lane::kCatchUp).install_answers.push_back(std::move(answer));
    ScheduleTurnEnd();
  };
  return {.find = std::bind_front(&GroupManager::Find, this),
          .send = send,
          .room = [this](GroupId group) {
            return group == kMetadataGroup ? Status() : admission_.RoomOnDisk();
          }};
}

// An entry may be older than the replica, or than the size of its journal. An install passes no
// journal, and holds all that is applied.
bool GroupManager::NeedsInstall(const Group& group, const Message& append) const {
  if (append.entries.empty() || KRONIKA_PLANTED("large-entry-strands-follower")) return false;
  const std::size_t most = EntryBytesMaxOf(append.to.broker).value_or(SIZE_MAX);
  return std::ranges::any_of(append.entries, [&](const Entry& entry) {
    return entry.payload.size() > most && entry.index <= group.status().applied;
  });
}

// A replica that is being added: nobody waits for it, and the rates are for what it is sent.
bool GroupManager::IsMoving(const Group& group, ReplicaId to) const {
  return group.id() != kMetadataGroup && !group.status().membership.IsVoter(to);
}

// Producers gain nothing by a slow install if the group cannot commit without that replica.
bool GroupManager::IsAwaited(Group& group, ReplicaId to) const {
  // A fenced replica is silent on a broker that lives.
  const std::vector<ReplicaStatus> replicas = group.node().status().replicas;
  const auto answers = [&](ReplicaId voter) {
    const auto found = std::ranges::find(replicas, voter, &ReplicaStatus::id);
    return IsLive(voter.broker) && found != replicas.end() && found->active;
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

void GroupManager::InstallWanted(Group& group, ReplicaId to) {
  // A broker that came back as a newer replica does not hold the older one; asking for it would
  // only keep the newer one from its own install.
  const auto members = AllReplicas(group.status().membership);
  const bool renewed = std::ranges::any_of(members, [&](ReplicaId member) {
    return member.broker == to.broker && member.incarnation > to.incarnation;
  });
  if (!renewed) return install_sender_.Begin(group, to);
  group.AwakeNode().OnInstallSent(to, Index{});
  MarkDirty(group);
}

bool GroupManager::SendChunk(BrokerId to, InstallChunk chunk) {
  PeerLink* link = Link(to);
  if (!link || !link->up(Lane::kCatchUp)) return false;
  const std::size_t bytes = chunk.payload.size() + chunk.header.size();
  const Group* group = Find(chunk.group);
  if (group && IsMoving(*group, {to, chunk.to})) move_limit_.Spend(to, bytes);
  link->Open(Lane::kCatchUp).install_chunks.push_back(std::move(chunk));
  link->Filled(Lane::kCatchUp, bytes);
  ScheduleTurnEnd();
  return true;
}

void GroupManager::EndInstallsWith(BrokerId peer) {
  install_sender_.OnPeerLost(peer);
  install_receiver_.OnPeerLost(peer);
}

}  // namespace kronika::raft
