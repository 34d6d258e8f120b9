// What is told of a partition's leader.
#include "broker/leadership/leadership.h"

#include <gtest/gtest.h>

#include "tests/unit/metadata/world.h"

namespace kronika::broker::leadership_test {
namespace {

constexpr BrokerId kOne{1}, kTwo{2}, kThree{3};

// Its last leader was heard of before the disk was lost, and that broker is back with another one.
TEST(Leadership, APartitionWhoseOnlyReplicaWasGivenUpHasNoLeader) {
  metadata::World world = metadata::World::Registered(3);
  world.Create({.name = "single", .assignment = {{kThree}}});
  world.Create({.name = "kept", .assignment = {{kThree, kOne, kTwo}}});
  raft::LeaderStates states;
  for (std::uint32_t group : {1, 2}) {
    states.Learn({.group = GroupId{group},
                  .term = Term{1},
                  .leader = kThree,
                  .isr = {kThree},
                  .leader_epoch = Term{1}});
  }
  const Leadership leadership(states, [&] { return world.image; }, [] { return kOne; });
  const Uuid single = world.image->FindTopic("single")->id;
  EXPECT_EQ(leadership.Find(single, 0).leader, kThree);
  world.Must(*metadata::ReplaceBroker(*world.image, kThree, metadata::TestUuid(77)));
  EXPECT_EQ(leadership.Find(single, 0).leader, kNoBroker);
  EXPECT_TRUE(leadership.Find(single, 0).in_sync.empty());
  EXPECT_EQ(leadership.Find(world.image->FindTopic("kept")->id, 0).leader, kThree)
      << "two others have it";
}

TEST(Leadership, AnOfflineReplicaIsNeitherLeaderNorInSync) {
  metadata::World world = metadata::World::Registered(3);
  world.Create({.name = "t", .assignment = {{kThree, kOne}}});
  raft::LeaderStates states;
  states.Learn({.group = GroupId{1}, .term = Term{1}, .leader = kThree, .isr = {kThree, kOne}});
  Leadership leadership(states, [&] { return world.image; }, [] { return kOne; });
  leadership.outages() = {{kOne, {.fenced = {GroupId{2}}}},
                          {kTwo, {.fenced = {GroupId{1}}}},
                          {kThree, {.fenced = {GroupId{1}}}}};
  const PartitionLeadership found = leadership.Find(world.image->FindTopic("t")->id, 0);
  EXPECT_EQ(found.leader, kNoBroker);
  EXPECT_EQ(found.in_sync, std::vector{kOne});
  EXPECT_EQ(found.offline, std::vector{kThree});
}

}  // namespace
}  // namespace kronika::broker::leadership_test
