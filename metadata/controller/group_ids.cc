// See group_ids.h. Each candidate id has a cost, and the cheapest is taken: the number of ids that
// it skips, plus how crowded its shards are on the partition's brokers, relative to their load.
#include "metadata/controller/group_ids.h"

#include <algorithm>
#include <bit>
#include <numeric>

#include "proto/kafka/constants.h"

namespace kronika::metadata {
namespace {

using SlotCosts = std::array<std::int64_t, raft::kSlots>;

// The upper half of the ids is kept for partitions, one each.
constexpr std::uint32_t kSkippingEnd = 1U << 31;

// The weights come from a model of 3 to 12 brokers. Higher ones use more ids for little gain.
constexpr std::int64_t kSkippedIdCost = 256;
constexpr std::int64_t kTopicSpreadCost = 512 * kSkippedIdCost;
constexpr std::int64_t kBrokerSpreadCost = 128 * kSkippedIdCost;
// A leader counts as this many further replicas.
constexpr std::int64_t kLeaderSlotWeight = 2;
// Added to a load, so that a difference of one among few replicas is not worth many ids.
constexpr std::int64_t kSlotLoadBase = 32;

void CountInSlot(GroupId group, std::span<const raft::ReplicaId> replicas, SlotLoads& loads) {
  const std::size_t slot = raft::SlotOf(group);
  for (const auto& replica : replicas) ++loads[replica.broker].replicas[slot];
  ++loads[replicas.front().broker].leaders[slot];
}

void CountInSlots(const Topic& topic, SlotLoads& loads) {
  for (const auto& partition : topic.partitions) {
    const GroupMembers& members = partition->members;
    CountInSlot(partition->group, members.wish ? members.wish->voters : members.voters, loads);
  }
}

// For each slot, the share of these brokers' load that lies in the same shard, summed over all
// shard counts and multiplied by `weight`. A count weighs as much as its logarithm, because the
// shares get smaller as it grows.
SlotCosts CrowdingOf(SlotLoads& loads, std::span<const raft::ReplicaId> replicas,
                     std::int64_t weight) {
  SlotCosts by_shard = {};
  for (const auto& replica : replicas) {
    const SlotLoad& load = loads[replica.broker];
    const std::int64_t leader_weight = replica == replicas.front() ? kLeaderSlotWeight : 0;
    for (std::size_t slot = 0; slot < raft::kSlots; ++slot)
      by_shard[slot] += load.replicas[slot] + (leader_weight * load.leaders[slot]);
  }
  const std::int64_t total = std::accumulate(by_shard.begin(), by_shard.end(), kSlotLoadBase);
  SlotCosts out = {};
  for (std::size_t shards = raft::kSlots; shards >= 2; shards /= 2) {
    for (std::size_t slot = 0; slot < raft::kSlots; ++slot)
      out[slot] += std::countr_zero(shards) * by_shard[slot & (shards - 1)];
    for (std::size_t shard = 0; shard < shards / 2; ++shard)
      by_shard[shard] += by_shard[shard + (shards / 2)];
  }
  for (std::int64_t& cost : out) cost = cost * weight / total;
  return out;
}

// Of equally cheap ids the lowest.
GroupId CheapestGroupId(GroupId next, const SlotCosts& of_topic, const SlotCosts& of_all) {
  const auto cost = [&](GroupId group) {
    const std::size_t slot = raft::SlotOf(group);
    return of_topic[slot] + of_all[slot] + (kSkippedIdCost * (group.value - next.value));
  };
  const auto end = std::min<std::uint64_t>(next.value + std::uint64_t{raft::kSlots}, kSkippingEnd);
  GroupId best = next;
  for (GroupId group = next; group.value < end; ++group.value) {
    if (cost(group) < cost(best)) best = group;
  }
  return best;
}

}  // namespace

GroupIdAllocator::GroupIdAllocator(const Image& image) : image_(image), next_(image.next_group) {
  image.topics.ForEach([this](const Uuid&, const TopicPtr& topic) {
    if (!topic->hidden && !topic->internal()) CountInSlots(*topic, loads_);
  });
}

void GroupIdAllocator::Assign(std::string_view topic, std::span<PartitionPlaced> partitions) const {
  GroupId next = next_;
  // Internal topics are on the main shard, whatever their slots are.
  if (kafka::IsInternalTopic(topic)) {
    for (PartitionPlaced& partition : partitions) partition.group = {next.value++};
    return;
  }
  SlotLoads of_topic;
  if (const TopicPtr known = image_.FindTopic(topic)) CountInSlots(*known, of_topic);
  SlotLoads of_all;  // a copy of loads_, only for the brokers that are needed
  for (PartitionPlaced& partition : partitions) {
    const auto& replicas = partition.replicas;
    for (const auto& replica : replicas) {
      if (const auto load = loads_.find(replica.broker); load != loads_.end())
        of_all.try_emplace(load->first, load->second);
    }
    // Where the topic has nothing to spread yet, the other topics take its weight. That spreads
    // small topics.
    const bool is_first = std::ranges::none_of(
        replicas, [&](raft::ReplicaId replica) { return of_topic.contains(replica.broker); });
    partition.group = CheapestGroupId(
        next, CrowdingOf(of_topic, replicas, kTopicSpreadCost),
        CrowdingOf(of_all, replicas, is_first ? kTopicSpreadCost : kBrokerSpreadCost));
    CountInSlot(partition.group, replicas, of_topic);
    CountInSlot(partition.group, replicas, of_all);
    next = {partition.group.value + 1};
  }
}

void GroupIdAllocator::Reserve(std::string_view topic,
                               std::span<const PartitionPlaced> partitions) {
  for (const PartitionPlaced& partition : partitions) {
    if (!kafka::IsInternalTopic(topic)) CountInSlot(partition.group, partition.replicas, loads_);
    next_ = {partition.group.value + 1};
  }
}

}  // namespace kronika::metadata
