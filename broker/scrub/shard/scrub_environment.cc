// See scrub_environment.h.
#include "broker/scrub/shard/scrub_environment.h"

#include <algorithm>

#include "broker/partition/replica_tiers.h"
#include "broker/replicas/replicas.h"

namespace kronika::broker {

ReplicaLog* ScrubEnvironment::FindOpen(const PartitionId& partition) const {
  const metadata::TopicPtr topic = image()->FindStoredTopic(partition.topic);
  const auto number = static_cast<std::size_t>(partition.number);
  if (!topic || number >= topic->partitions.size()) return nullptr;
  return FindOpen(topic->partitions[number]->group);
}

ReplicaLog* ScrubEnvironment::FindOpen(GroupId group) const {
  Replica* replica = replicas.FindGroup(group);
  return replica != nullptr && replica->log().open_log() != nullptr ? &replica->log() : nullptr;
}

ObjectWatch* ScrubEnvironment::ObjectsOf(GroupId group) const {
  Replica* replica = replicas.FindGroup(group);
  ReplicaTiers* tiers = replica != nullptr ? replica->tiers() : nullptr;
  return tiers != nullptr ? tiers->objects() : nullptr;
}

std::vector<BrokerId> ScrubEnvironment::PeersOf(GroupId group) const {
  std::vector<BrokerId> out;
  const metadata::ImagePtr now = image();
  if (const metadata::GroupMembers* members = now->FindMembers(group)) {
    for (const raft::ReplicaId voter : members->voters) {
      if (voter.broker != self) out.push_back(voter.broker);
    }
  }
  std::ranges::sort(out, {}, [this](BrokerId peer) { return std::pair(peer < self, peer); });
  return out;
}

// Two followers of a quiet cluster say nothing to each other, so the controller's word counts, too.
bool ScrubEnvironment::IsLive(BrokerId peer) const {
  return groups.peers().IsLive(peer) &&
         (groups.peers().HeardWithin(peer, std::chrono::seconds(2)) || controller_hears(peer));
}

std::vector<BrokerId> ScrubEnvironment::PeersInSync(GroupId group) const {
  const raft::LeaderState* state = groups.leader_states().Find(group);
  if (state == nullptr) return {};
  std::vector<BrokerId> peers = PeersOf(group);
  std::erase_if(peers, [&](BrokerId peer) {
    return !IsLive(peer) || std::ranges::count(state->isr, peer) == 0;
  });
  return peers;
}

bool ScrubEnvironment::IsOpenVoter(GroupId group) const {
  const metadata::ImagePtr now = image();
  const metadata::GroupMembers* members = now->FindMembers(group);
  const raft::Group* own = groups.Find(group);
  return members != nullptr && own != nullptr && FindOpen(group) != nullptr &&
         std::ranges::count(members->voters, own->self()) > 0;
}

std::optional<PartitionId> ScrubEnvironment::PartitionOf(GroupId group) const {
  if (group == kMetadataGroup) return kMetadataPartition;
  const metadata::PartitionRef place = image()->FindGroup(group);
  if (!place) return std::nullopt;
  return PartitionId{place.topic->id, place.partition->number};
}

Finding ScrubEnvironment::FindingOf(GroupId group, Finding::Kind kind) const {
  if (group == kMetadataGroup) return {.kind = kind, .topic = std::string(kMetadataTopic)};
  const metadata::PartitionRef place = image()->FindGroup(group);
  if (!place) return {.kind = kind, .topic = "(deleted)"};
  return {.kind = kind, .topic = place.topic->name, .partition = place.partition->number};
}

}  // namespace kronika::broker
