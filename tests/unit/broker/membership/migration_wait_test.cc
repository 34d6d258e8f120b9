// MigrationWait: for which peers a broker of an old cluster waits, and for how long.
#include "broker/membership/migration_wait.h"

#include <gtest/gtest.h>

#include "base/fake/sim_loop.h"

namespace kronika::broker {
namespace {

class MigrationWaitTest : public testing::Test {
 protected:
  void Await(std::uint32_t version) {
    image_->format_version = version;
    wait_.Await(image_, [this] { ++ended_; });
  }
  bool EndsWithin(Duration time) {
    scheduler_.RunFor(time);
    return ended_ == 1;
  }

  static constexpr Duration kMoment = std::chrono::milliseconds(10);
  SeededRng rng_{1};
  SimScheduler scheduler_{rng_};
  SimLoop loop_{scheduler_};
  std::shared_ptr<metadata::Image> image_ = std::make_shared<metadata::Image>();
  MigrationWait wait_{loop_, NullLog(), [this] { return image_; }};
  int ended_ = 0;
};

TEST_F(MigrationWaitTest, DeadBrokersNewOnesAndProxiesHoldUpNobody) {
  Await(16);
  EXPECT_FALSE(EndsWithin(MigrationWait::kFirstSilence - kMoment));
  wait_.OnHello({.broker = {2}, .metadata_version = 16});
  wait_.OnOlder({3}, raft::OlderSign::kHttp2);
  EXPECT_TRUE(EndsWithin(2 * kMoment));
  EXPECT_EQ(wait_.Reason(), "");
}

TEST_F(MigrationWaitTest, ItLastsWhileAnOlderBrokerIsHeard) {
  Await(1);
  for (int round = 0; round < 10; ++round) {
    wait_.OnOlder({2}, raft::OlderSign::kHttp2);
    wait_.OnHello({.broker = {3}});
    EXPECT_FALSE(EndsWithin(MigrationWait::kSilence - kMoment));
    EXPECT_TRUE(wait_.Reason().contains("brokers 2, 3")) << wait_.Reason();
  }
  EXPECT_TRUE(EndsWithin(2 * kMoment));
}

TEST_F(MigrationWaitTest, AMigratedPeerEndsItDespiteAnOlderOne) {
  Await(12);
  wait_.OnOlder({2}, raft::OlderSign::kHello);
  wait_.OnHello({.broker = {3}, .metadata_version = 17});
  EXPECT_TRUE(EndsWithin(kMoment));
  wait_.OnOlder({2}, raft::OlderSign::kHello);
  EXPECT_EQ(wait_.Reason(), "");
  EXPECT_TRUE(EndsWithin(2 * MigrationWait::kSilence)) << "it ends once";
}

TEST_F(MigrationWaitTest, TheLastHelloShowsAPeersReleaseAlsoOutsideTheWait) {
  EXPECT_FALSE(wait_.RunsOlderRelease({2}));
  wait_.OnHello({.broker = {2}});
  scheduler_.RunFor(2 * MigrationWait::kSilence);
  EXPECT_TRUE(wait_.RunsOlderRelease({2}));
  wait_.OnHello({.broker = {2}, .metadata_version = 16});
  EXPECT_FALSE(wait_.RunsOlderRelease({2}));
}

TEST_F(MigrationWaitTest, AnEmptyBrokerGivesTheWayOutUnlessThePeerCanBeJoined) {
  wait_.OnHello({.broker = {2}});
  EXPECT_EQ(wait_.Reason(), "") << "release 0.5.0";
  wait_.OnOlder({2}, raft::OlderSign::kHello);
  EXPECT_TRUE(wait_.Reason().contains("stop all brokers"));
  scheduler_.RunFor(MigrationWait::kSilence + kMoment);
  EXPECT_EQ(wait_.Reason(), "");
}

}  // namespace
}  // namespace kronika::broker
