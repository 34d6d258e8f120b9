// What `kronika cluster health` names.
//
// Single thread.
#include "services/health/health.h"

#include <gtest/gtest.h>

namespace kronika::health {
namespace {

using Reasons = std::vector<std::string>;

// Three brokers; partition 0 of "t" is led by 1, all in sync.
HealthView Well() {
  HealthView view;
  view.info.controller = 1;
  for (std::int32_t id = 1; id <= 3; ++id) view.info.brokers.push_back({.id = id});
  view.info.topics.push_back(
      {.name = "t",
       .partitions = {{.index = 0, .leader = 1, .replicas = {1, 2, 3}, .in_sync = {1, 2, 3}}}});
  view.min_in_sync["t"] = 2;
  return view;
}

client::PartitionInfo& First(HealthView& view) {
  return view.info.topics[0].partitions[0];
}

TEST(Health, NothingIsWrong) {
  const Health health = Judge(Well());
  EXPECT_TRUE(health.reasons.empty());
  EXPECT_TRUE(health.partitions.empty());
  EXPECT_TRUE(TopicsInDoubt(Well()).empty());
}

TEST(Health, DamagedAndDifferingReplicasCountWhileAllSeemInSync) {
  HealthView view = Well();
  view.min_in_sync.clear();
  view.damaged = {{2, 1}, {3, 2}};
  view.differing = {{1, 1}};
  EXPECT_EQ(Judge(view).reasons.size(), 3U);
  EXPECT_TRUE(Judge(view).partitions.empty());
  First(view).in_sync = {1};
  EXPECT_FALSE(Judge(view).partitions.at(0).writable);
}

TEST(Health, AReplacementEndsOnlyWhenTheBrokerVotesAgain) {
  HealthView view = Well();
  view.awaiting_vote = {2};
  ASSERT_EQ(Judge(view).reasons.size(), 1U);
  EXPECT_TRUE(Judge(view).reasons[0].starts_with("broker 2 was replaced"));
}

TEST(Health, WhatLeadersHaveLeftToSendIsSummedByBroker) {
  HealthView view = Well();
  view.catch_ups = {{3, 4, 1 << 30, 20}, {2, 1, 0, -1}, {3, 2, 1 << 29, 200}};
  const Health health = Judge(view);
  EXPECT_TRUE(health.reasons.empty()) << "a replica that is being added is no fault";
  ASSERT_EQ(health.catching_up.size(), 2U);
  EXPECT_EQ(DescribeCatchUp(health.catching_up[0]), "broker 2 is catching up: 1 partition left");
  EXPECT_EQ(DescribeCatchUp(health.catching_up[1]),
            "broker 3 is catching up: 6 partitions, 1.5GiB and about 3 min left");
  view.catch_ups.push_back({3, 1, 1, -1});
  EXPECT_EQ(Judge(view).catching_up[1].seconds_left, -1);
}

TEST(Health, TooFewReplicasAreWarnedOfUnlessSomebodyChoseOne) {
  HealthView view = Well();
  EXPECT_TRUE(Warnings({.info = view.info, .default_replicas = {"t"}}).empty());
  First(view).replicas = {3, 1};
  EXPECT_EQ(TopicsWithFewReplicas(view.info), Reasons{"t"});
  EXPECT_TRUE(Warnings({.info = view.info}).at(0).starts_with("topic t has 2 replicas, so"));
  EXPECT_EQ(
      Warnings({.info = view.info, .default_replicas = {"t"}}),
      Reasons{"topic t has 2 replicas by default, so the loss of one broker makes it unavailable; "
              "`kronika partition move t --to 3,1,2` gives it three replicas"});
  First(view).replicas = {3};
  EXPECT_TRUE(Warnings({.info = view.info}).empty());
  view.info.topics[0].internal = true;
  EXPECT_EQ(Warnings({.info = view.info}).size(), 1U);
  view.info.brokers.pop_back();
  EXPECT_TRUE(Warnings({.info = view.info}).empty()) << "two brokers can do no better";
}

TEST(Health, AMinimumThatCanNeverBeMetIsWarnedOf) {
  const HealthView view = Well();
  EXPECT_TRUE(Warnings({.info = view.info, .min_in_sync = {{"t", 3}}}).empty());
  EXPECT_EQ(Warnings({.info = view.info, .min_in_sync = {{"t", 4}}}),
            Reasons{"topic t has 3 replicas and min.insync.replicas=4, so it rejects writes with "
                    "acks=all; give it more replicas, or run `kronika topic alter t -c "
                    "min.insync.replicas=3`"});
}

// The others have not noticed yet: it is named, leads and counts as in sync.
TEST(Health, AKilledLeaderIsNamedAtOnce) {
  HealthView view = Well();
  view.silent = {1};
  const Health health = Judge(view);
  EXPECT_EQ(health.reasons,
            (Reasons{"broker 1 does not respond", "1 partition cannot be written"}));
  EXPECT_EQ(health.missing, (std::vector<std::int32_t>{1}));
  ASSERT_EQ(health.partitions.size(), 1U);
  EXPECT_EQ(health.partitions[0].text,
            "cannot be written: its leader, broker 1, does not respond; in sync 2,3 of 1,2,3; "
            "offline 1");
}

TEST(Health, ABrokerThatHoldsNothingIsMissedToo) {
  HealthView view = Well();
  view.away = {4};
  EXPECT_EQ(Judge(view).reasons, (Reasons{"broker 4 is missing"}));
}

TEST(Health, ABrokerThatIsNamedNoMoreIsMissing) {
  HealthView view = Well();
  view.info.brokers.pop_back();
  First(view).in_sync = {1, 2};
  First(view).offline = {3};
  const Health health = Judge(view);
  EXPECT_EQ(health.reasons,
            (Reasons{"broker 3 is missing", "1 partition with replicas that are not in sync"}));
  EXPECT_EQ(health.partitions[0].text, "in sync 1,2 of 1,2,3; offline 3");
  EXPECT_TRUE(health.partitions[0].writable);
}

TEST(Health, TooFewInSyncCannotBeWritten) {
  HealthView view = Well();
  view.silent = {3};
  view.min_in_sync["t"] = 3;
  EXPECT_EQ(TopicsInDoubt(view), (Reasons{"t"}));
  Health health = Judge(view);
  ASSERT_EQ(health.partitions.size(), 1U);
  EXPECT_EQ(health.partitions[0].text,
            "cannot be written with acks=all: min.insync.replicas is 3; in sync 1,2 of 1,2,3; "
            "offline 3");
  view.min_in_sync.clear();  // not told: no wrong word
  health = Judge(view);
  EXPECT_EQ(health.partitions[0].text, "in sync 1,2 of 1,2,3; offline 3");
}

// Nothing is committed without one, whatever min.insync.replicas says, and who led before still
// names itself.
TEST(Health, WithoutAMajorityNothingCanBeWritten) {
  HealthView view = Well();
  view.min_in_sync["t"] = 1;
  view.silent = {2, 3};
  Health health = Judge(view);
  ASSERT_EQ(health.partitions.size(), 1U);
  EXPECT_FALSE(health.partitions[0].writable);
  EXPECT_EQ(health.partitions[0].text,
            "cannot be written: no quorum of its replicas is online; in sync 1 of 1,2,3; offline "
            "2,3");
  First(view).leader = -1;
  health = Judge(view);
  EXPECT_EQ(health.partitions[0].text,
            "cannot be written: no leader; no quorum of its replicas is online; in sync 1 of "
            "1,2,3; offline 2,3");
  First(view).replicas = {1, 2};  // half is no majority
  view.silent = {2};
  EXPECT_FALSE(Judge(view).partitions[0].writable);
}

TEST(Health, ObjectsThatTheBucketHasLostAreAFault) {
  HealthView view = Well();
  view.faults = {"t-0: the bucket is missing offsets 0 to 9"};
  EXPECT_EQ(Judge(view).reasons, view.faults);
}

TEST(Health, ABrokerThatIsShortOfDiskIsNamedWithTheWayOut) {
  HealthView view = Well();
  view.short_of_disk = {3};
  Health health = Judge(view);
  const std::string advice =
      " is low on disk space and rejects writes: free disk space on it, or lower its "
      "disk_reserve_bytes in the node configuration file and restart it";
  EXPECT_EQ(health.reasons, (Reasons{"broker 3" + advice}));
  ASSERT_EQ(health.partitions.size(), 1U);
  EXPECT_EQ(health.partitions[0].text, "short of disk 3");
  EXPECT_TRUE(health.partitions[0].writable);
  view.short_of_disk = {1, 3};
  health = Judge(view);
  EXPECT_EQ(health.reasons,
            (Reasons{"broker 1" + advice, "broker 3" + advice, "1 partition cannot be written"}));
  EXPECT_EQ(health.partitions[0].text,
            "cannot be written: its leader, broker 1, is low on disk space; short of disk 1,3");
}

// Those that still follow count for a majority; those that take nothing more have left the others.
TEST(Health, TwoOfThreeWithFullDisksCommitNothing) {
  HealthView view = Well();
  view.short_of_disk = {2, 3};
  EXPECT_TRUE(Judge(view).partitions[0].writable);
  First(view).in_sync = {1, 3};
  EXPECT_TRUE(Judge(view).partitions[0].writable);
  First(view).in_sync = {1};
  const Health health = Judge(view);
  EXPECT_FALSE(health.partitions[0].writable);
  EXPECT_EQ(health.partitions[0].text,
            "cannot be written: 2 of 3 replicas are low on disk space, so no write can commit; in "
            "sync 1 of 1,2,3; short of disk 2,3");
}

// Partition 0 is in the first directory of broker 1, and partition 1 is not.
HealthView WithSecondDir(client::DataDir second) {
  HealthView view = Well();
  view.info.topics[0].partitions.push_back(First(view));
  view.info.topics[0].partitions[1].index = 1;
  view.impaired[1] = {{.path = "/a", .usable_bytes = 100, .replicas = {{{"t", 0}, 5}}},
                      std::move(second)};
  return view;
}

TEST(Health, AnOfflineDirectoryTakesOnlyItsOwnReplicas) {
  HealthView view = WithSecondDir({.path = "/b", .is_online = false});
  EXPECT_FALSE(Judge(view).partitions.at(0).writable) << "its leader is gone";
  view.info.topics[0].partitions[1].leader = 2;
  const Health health = Judge(view);
  EXPECT_TRUE(health.missing.empty() && health.short_of_disk.empty());
  ASSERT_EQ(health.partitions.size(), 1U);
  EXPECT_EQ(health.partitions[0].text, "in sync 2,3 of 1,2,3; offline 1");
  EXPECT_TRUE(
      health.reasons[0].starts_with("broker 1 has 1 replica in offline data directory /b:"));
  view.impaired[1][0].replicas[{"t", 1}] = 5;
  EXPECT_TRUE(Judge(view).reasons.empty()) << "it was rebuilt";
  view.impaired[1][0].replicas.clear();
  view.without_lists = {1};
  EXPECT_TRUE(Judge(view).partitions.empty());
}

TEST(Health, ALowDirectoryStopsOnlyItsOwnReplicas) {
  const Health health =
      Judge(WithSecondDir({.path = "/b", .usable_bytes = 0, .replicas = {{{"t", 1}, 5}}}));
  EXPECT_TRUE(health.short_of_disk.empty());
  ASSERT_EQ(health.partitions.size(), 1U);
  EXPECT_EQ(health.partitions[0].partition, 1);
  EXPECT_FALSE(health.partitions[0].writable);
  EXPECT_TRUE(health.reasons[0].contains("data directory /b, which is low on disk space"));
}

TEST(Health, WithoutLeaderOrController) {
  HealthView view = Well();
  view.info.controller = -1;
  First(view).leader = -1;
  view.brokers_expected = 4;
  const Health health = Judge(view);
  EXPECT_EQ(health.reasons, (Reasons{"no controller", "3 of 4 brokers are online",
                                     "1 partition cannot be written"}));
  EXPECT_EQ(health.partitions[0].text,
            "cannot be written: no leader, although its brokers respond; if this persists, a "
            "majority of its replicas are corrupt (see the broker logs) or were lost with a disk");
}

TEST(HealthWarnings, TheFirstLineCountsThemAndTheVerdictStays) {
  HealthView view;
  view.info.controller = 1;
  EXPECT_EQ(FirstLineOf(Judge(view)), "healthy");
  view.warnings = {"broker 1 uploads nothing"};
  EXPECT_EQ(FirstLineOf(Judge(view)), "healthy, 1 warning");
}

TEST(MissingAdviceTest, ABrokerWhoseDiskHangsIsNotToBeStarted) {
  HealthView view = Well();
  view.away = {2, 3};
  view.hanging = {{3, "its journal hangs"}};
  const Reasons advice = MissingAdvice(Judge(view));
  ASSERT_EQ(advice.size(), 2U);
  EXPECT_EQ(advice[0], "its journal hangs");
  EXPECT_TRUE(advice[1].starts_with("broker 2 does not respond: start it again"));
}

}  // namespace
}  // namespace kronika::health
