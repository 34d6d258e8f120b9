// Which partitions /readyz waits for after a start, and for how long.
#include "broker/leadership/leader_wait.h"

#include <gtest/gtest.h>

#include <set>

#include "base/fake/sim_loop.h"
#include "base/rng.h"
#include "tests/unit/broker/leadership/partition_world.h"
#include "tests/unit/metadata/world.h"

namespace kronika::broker {
namespace {

class LeaderWaitTest : public testing::Test {
 protected:
  LeaderWaitTest() { world_.Create({.name = "t", .assignment = {{{1}, {2}}, {{2}, {3}}}}); }
  std::string Awaited() { return wait_.Awaited(*world_.image); }

  SeededRng rng_{1};
  SimScheduler scheduler_{rng_};
  SimLoop loop_{scheduler_};
  metadata::World world_ = metadata::World::Registered(3);
  PartitionWorld partitions_;
  std::set<BrokerId> running_ = {{1}, {2}};
  LeaderWait wait_{loop_, partitions_, [this](BrokerId id) { return running_.contains(id); }};
};

TEST_F(LeaderWaitTest, OnlyPartitionsWithAMajorityAreWaitedForAndOnlyOnce) {
  EXPECT_EQ(Awaited(), "t-0");
  partitions_.leaders[0] = {1};
  EXPECT_EQ(Awaited(), "");
  partitions_.leaders.clear();
  EXPECT_EQ(Awaited(), "") << "a later election takes no broker out of service";
}

TEST_F(LeaderWaitTest, ThePartitionsOfABrokerThatStartsMeanwhileCount) {
  EXPECT_EQ(Awaited(), "t-0");
  running_.insert({3});
  partitions_.leaders[0] = {1};
  EXPECT_EQ(Awaited(), "t-1");
}

TEST_F(LeaderWaitTest, AHiddenTopicIsNotWaitedFor) {
  world_.Must({metadata::TopicHidden{.topic = world_.image->FindTopic("t")->id}});
  EXPECT_EQ(Awaited(), "");
}

TEST_F(LeaderWaitTest, OneQuestionLooksAtALimitedNumberOfPartitions) {
  world_.Create({.name = "large", .partitions = LeaderWait::kPartitionsPerQuestion * 3 / 4});
  running_.clear();
  EXPECT_NE(Awaited(), "");
  EXPECT_EQ(Awaited(), "");
}

TEST_F(LeaderWaitTest, ItEndsAtItsLimit) {
  scheduler_.RunFor(LeaderWait::kLimit - std::chrono::seconds(1));
  EXPECT_EQ(Awaited(), "t-0");
  scheduler_.RunFor(std::chrono::seconds(2));
  EXPECT_EQ(Awaited(), "");
}

}  // namespace
}  // namespace kronika::broker
