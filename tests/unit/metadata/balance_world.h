// A cluster for the balancer's tests: its brokers report what their replicas take, and moves end
// when the test says so.
#pragma once

#include <map>
#include <memory>

#include "metadata/balance/schedule.h"
#include "metadata/controller/moves.h"
#include "tests/unit/metadata/world.h"

namespace kronika::metadata {

class BalanceWorld : public World {
 public:
  static constexpr std::uint64_t kGiB = std::uint64_t{1} << 30;
  static constexpr std::int64_t kLongAgoMs = 3'600'000;

  explicit BalanceWorld(std::int32_t founders, std::uint32_t version = kFormatVersion)
      : World(Registered(founders, version)) {}

  // Also for a broker that is there, and changes its rack.
  void Join(std::int32_t id, std::string rack = "") {
    Must(*RegisterBroker(*image, Registration(id, 2, std::move(rack))));
    if (const auto& wish = image->metadata_group.wish)
      Must({MembershipDone{kMetadataGroup, wish->metadata_index}});
  }

  std::vector<PartitionRef> Partitions() const {
    std::vector<PartitionRef> out;
    image->groups.ForEach(
        [&](GroupId id, const GroupPlace&) { out.push_back(image->FindGroup(id)); });
    return out;
  }

  std::uint64_t BytesOf(GroupId group) const {
    return sizes.contains(group) ? sizes.at(group) : kGiB;
  }

  // Of a cluster that has been as it is for long. Copies under way have not begun.
  BalanceFacts Facts() const {
    BalanceFacts facts{.image = image, .steady_ms = kLongAgoMs};
    std::map<BrokerId, std::uint64_t> used;
    for (const auto& [topic, partition] : Partitions()) {
      const GroupMembers& members = partition->members;
      std::size_t live = 0;
      for (const auto voter : members.voters) live += silent.contains(voter.broker) ? 0 : 1;
      if (2 * live > members.voters.size())
        facts.bytes[partition->group] = BytesOf(partition->group);
      for (const auto* replicas : {&members.voters, &members.learners}) {
        for (const auto replica : *replicas) used[replica.broker] += BytesOf(partition->group);
      }
    }
    for (const BrokerId id : silent) facts.away_ms[id] = kLongAgoMs;
    for (const BrokerId id : View().live) {
      const std::uint64_t total = disks.contains(id) ? disks.at(id) : 100'000 * kGiB;
      facts.disks[id] = {total, used[id], total - std::min(total, used[id])};
    }
    return facts;
  }

  MoveSchedule Schedule() const {
    return MoveSchedule(std::make_shared<BalancePlan>(PlanBalance(Facts())));
  }

  // Whether any was under way.
  bool EndMoves() {
    Records done;
    for (const auto& [topic, partition] : Partitions()) {
      if (const auto& wish = partition->members.wish)
        done.emplace_back(MembershipDone{partition->group, wish->metadata_index});
    }
    Must(done);
    return !done.empty();
  }

  void Settle() {
    for (int round = 0; round < 1000; ++round) {
      Must(Schedule().Next(View()));
      if (!EndMoves()) return;
    }
    ADD_FAILURE() << "the moves do not end";
  }

  std::map<GroupId, std::uint64_t> sizes;
  std::map<BrokerId, std::uint64_t> disks;
};

}  // namespace kronika::metadata
