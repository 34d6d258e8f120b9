// What must hold for the balancer in any cluster: plans end, keep racks and overfill no disk. The
// measure is worked out here anew, from nothing but the places of the replicas.
#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "base/rng.h"
#include "metadata/controller/placement.h"
#include "tests/unit/metadata/balance_world.h"

namespace kronika::metadata {
namespace {

constexpr std::uint64_t kGiB = BalanceWorld::kGiB;
using Assignment = std::map<GroupId, std::vector<BrokerId>>;

// It has grown, and made topics on the way.
BalanceWorld AnyCluster(Rng& rng) {
  BalanceWorld world(1);
  const auto draw = [&](std::uint64_t most) {
    return static_cast<std::int32_t>(1 + rng.Below(most));
  };
  const bool racks = rng.Chance(0.6);
  const std::int32_t brokers = 2 + draw(7);
  for (std::int32_t id = 1; id <= brokers; ++id) {
    const std::int32_t zone = draw(3);
    world.Join(id, racks ? fmt::format("{}/{}", zone, draw(2)) : "");
    if (rng.Chance(0.5)) world.disks[{id}] = (10 + rng.Below(150)) * kGiB;
    world.Create({.name = fmt::format("t{}", id),
                  .partitions = draw(rng.Chance(0.5) ? 2 : 12),
                  .replication_factor = rng.Chance(0.6) ? -1 : std::min(id, draw(4))});
  }
  for (const auto& [topic, partition] : world.Partitions()) {
    world.sizes[partition->group] = rng.Below(rng.Chance(0.2) ? 30 : 4) * kGiB;
    if (rng.Chance(0.05)) world.Must({PinSet{topic->id, partition->number, true}});
  }
  if (rng.Chance(0.4)) world.silent = {{draw(static_cast<std::uint64_t>(brokers))}};
  return world;
}

// Compared in the order of the goals.
enum Goal : std::uint8_t {
  kAbsent,
  kMissing,
  kSharedRacks,
  kOverfull,
  kTopicReplicas,
  kAllReplicas,
  kAllBytes,
  kTopicLeaders,
  kAllLeaders,
  kGoals
};
using Measure = std::array<std::int64_t, kGoals>;

Measure MeasureOf(const BalanceWorld& world, const Assignment& assignment) {
  Measure out{};
  std::map<std::tuple<Goal, Uuid, BrokerId>, std::int64_t> squared;
  const auto rack = [&](BrokerId id) { return world.image->FindBroker(id)->rack; };
  for (const auto& [group, places] : assignment) {
    const Uuid topic = world.image->groups.Find(group)->topic;
    ++squared[{kTopicLeaders, topic, places.front()}];
    ++squared[{kAllLeaders, {}, places.front()}];
    for (const BrokerId id : places) {
      out[kAbsent] += world.silent.contains(id) ? 1 : 0;
      --out[kMissing];
      for (const BrokerId other : places)
        out[kSharedRacks] += id < other ? RackOverlap(rack(id), rack(other)) : 0;
      ++squared[{kTopicReplicas, topic, id}];
      ++squared[{kAllReplicas, {}, id}];
      squared[{kAllBytes, {}, id}] += static_cast<std::int64_t>(world.BytesOf(group) / kGiB);
    }
  }
  for (const auto& [key, number] : squared) out[std::get<Goal>(key)] += number * number;
  for (const auto& [id, total] : world.disks) {
    const auto used = static_cast<std::uint64_t>(squared[{kAllBytes, {}, id}]) * kGiB;
    out[kOverfull] += static_cast<std::int64_t>(used - std::min(used, total / 100 * 80));
  }
  return out;
}

// Copies end in any order, so a disk has to hold all that come before any has left.
void CheckRoom(const BalanceWorld& world, const BalancePlan& plan) {
  auto disks = world.Facts().disks;
  for (const auto* moves : {&plan.under_way, &plan.moves}) {
    for (const PlannedMove& move : *moves) {
      for (const BrokerId id : move.to) {
        if (std::ranges::contains(move.from, id)) continue;
        DiskUse& disk = disks.at(id);
        disk.used_bytes += world.BytesOf(move.group);
        const bool urgent = move.reason == MoveReason::kRepair || moves == &plan.under_way;
        ASSERT_LE(disk.used_bytes * 100, disk.total_bytes * (urgent ? 90 : 80));
      }
    }
  }
}

void CheckMoves(const BalanceWorld& world, const BalancePlan& plan) {
  Assignment assignment;
  for (const auto& [topic, partition] : world.Partitions()) {
    const GroupMembers& members = partition->members;
    assignment[partition->group] = BrokersOf(members.wish ? members.wish->voters : members.voters);
  }
  Measure last = MeasureOf(world, assignment);
  for (const PlannedMove& move : plan.moves) {
    ASSERT_EQ(std::exchange(assignment[move.group], move.to), move.from);
    ASSERT_TRUE(move.reason == MoveReason::kRepair ||
                !std::ranges::contains(plan.pinned, move.group));
    if (move.with_next) continue;
    const Measure next = MeasureOf(world, assignment);
    ASSERT_LT(next, last) << NameOf(move.reason);
    last = next;
  }
}

TEST(BalanceProperty, PlansEndKeepRacksAndOverfillNoDisk) {
  std::set<MoveReason> seen;
  for (std::uint64_t seed = 1; seed <= 100 && !HasFailure(); ++seed) {
    SCOPED_TRACE(seed);
    SeededRng rng(seed);
    BalanceWorld world = AnyCluster(rng);
    // Each round has another controller, which finds some moves still under way.
    for (bool moves = true; moves && !HasFailure();) {
      const BalancePlan plan = PlanBalance(world.Facts());
      CheckRoom(world, plan);
      CheckMoves(world, plan);
      for (const PlannedMove& move : plan.moves) seen.insert(move.reason);
      world.Must(world.Schedule().Next(world.View()));
      moves = rng.Chance(0.3) || world.EndMoves();
    }
    world.silent.clear();
    world.Settle();
    EXPECT_TRUE(PlanBalance(world.Facts()).moves.empty());
  }
  EXPECT_EQ(seen.size(), 7u) << "every goal has moved something";
}

std::size_t CountZones(const BalanceWorld& world, const auto& brokers) {
  std::set<std::string> zones;
  for (const BrokerId id : brokers) {
    const std::string& rack = world.image->FindBroker(id)->rack;
    zones.insert(rack.substr(0, rack.find('/')));
  }
  return zones.size();
}

// The measure would let a repair or an added replica go to any rack.
TEST(BalanceProperty, WithRoomEveryPartitionEndsInAsManyZonesAsItCan) {
  for (std::uint64_t seed = 1; seed <= 100 && !HasFailure(); ++seed) {
    SCOPED_TRACE(seed);
    SeededRng rng(seed);
    BalanceWorld world = AnyCluster(rng);
    world.disks.clear();
    world.Settle();
    const std::size_t zones = CountZones(world, world.View().live);
    const auto is_silent = [&](BrokerId id) { return world.silent.contains(id); };
    for (const auto& [topic, partition] : world.Partitions()) {
      const auto places = BrokersOf(partition->members.voters);
      if (partition->pinned || std::ranges::any_of(places, is_silent)) continue;
      EXPECT_EQ(CountZones(world, places), std::min(places.size(), zones)) << topic->name;
    }
  }
}

}  // namespace
}  // namespace kronika::metadata
