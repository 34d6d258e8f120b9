// OfflineRepairs: which replicas of an offline data directory are rebuilt, when, and where.
#include "broker/replicas/dirs/offline_repairs.h"

#include <gtest/gtest.h>

#include "tests/unit/broker/replicas/repair_world.h"

namespace kronika::broker::offline_repairs_test {
namespace {

using std::chrono::seconds;

constexpr std::uint32_t kGroups = OfflineRepairs::kPerCheck + 100;
constexpr DataDirId kOfflineDir = 1;
constexpr DataDirId kSecondDir = 2;

class OfflineRepairsTest : public RepairWorld {
 protected:
  explicit OfflineRepairsTest(DataDirSpec offline = {.path = "/b", .offline_because = "no"})
      : RepairWorld(kGroups), placements_({{.path = "/a"}, std::move(offline), {.path = "/c"}}) {}

  void TakeOffline(std::uint32_t count, std::uint64_t bytes) {
    for (std::uint32_t i = 0; i < count; ++i) {
      offline_[groups_[i]] = {fmt::format("t-{}", i), bytes};
      KvBatch batch;
      placements_.Update(
          offline_[groups_[i]].folder, [](Placement& own) { own.dir = own.wanted = kOfflineDir; },
          batch);
    }
  }
  // As the shard does when it makes the new replica.
  void OnPlaced(GroupId group) override {
    using enum DirSuitability;
    KvBatch batch;
    const std::string folder = offline_.extract(group).mapped().folder;
    dirs_.push_back(placements_.Assign(folder, false, {kGood, kUnusable, kGood}, batch).dir);
  }
  void AskOffline(GroupId from, Callback<OfflineReplicas> done) {
    ++questions_;
    OfflineReplicas some(offline_.lower_bound(from), offline_.end());
    while (some.size() > OfflineRepairs::kPerCheck) some.erase(std::prev(some.end()));
    done(std::move(some));
  }

  OfflineReplicas offline_;
  std::map<DataDirId, std::uint64_t> room_ = {{kFirstDataDir, 1000}, {kSecondDir, 1000}};
  std::vector<DataDirId> dirs_;  // of the new replicas
  int questions_ = 0;
  Placements placements_;
  OfflineRepairs repairs_{{environment(),
                           std::bind_front(&OfflineRepairsTest::AskOffline, this),
                           [this] { return room_; },
                           placements_,
                           {.balance_repair_after_ms = 5000}}};
};

TEST_F(OfflineRepairsTest, AfterTheWaitTheReplicasAreSpreadOverTheOtherDisks) {
  TakeOffline(4, 10);
  scheduler_.RunFor(seconds(4));
  EXPECT_TRUE(placed_.empty());
  scheduler_.RunFor(seconds(2));
  EXPECT_EQ(dirs_, (std::vector{kFirstDataDir, kSecondDir, kFirstDataDir, kSecondDir}));
}

class ReplacedDisk : public OfflineRepairsTest {
 protected:
  ReplacedDisk()
      : OfflineRepairsTest({.path = "/c", .offline_because = "no", .is_listed = false}) {}
};

TEST_F(ReplacedDisk, NobodyWaitsForItsReturn) {
  TakeOffline(4, 10);
  scheduler_.RunFor(seconds(2));
  EXPECT_EQ(placed_.size(), 4U);
}

TEST_F(OfflineRepairsTest, NoneIsGivenUpWithoutAMajorityOfTheOthersOrWhileTheGateRefuses) {
  TakeOffline(2, 10);
  majorities_ = {groups_[1]};
  gate_.is_open = false;
  scheduler_.RunFor(seconds(20));
  EXPECT_TRUE(placed_.empty());
  gate_.is_open = true;
  scheduler_.RunFor(seconds(20));
  EXPECT_EQ(placed_, (std::vector{groups_[1]}));
}

TEST_F(OfflineRepairsTest, TheRoomOfARebuildStaysReservedUntilItEnds) {
  room_ = {{kFirstDataDir, 100}, {kSecondDir, 700}};
  TakeOffline(3, 300);
  scheduler_.RunFor(seconds(20));
  EXPECT_EQ(dirs_, (std::vector{kSecondDir, kSecondDir}));
  for (const GroupId group : placed_) CarryOut(group);
  room_[kSecondDir] = 100;
  scheduler_.RunFor(seconds(3));
  EXPECT_EQ(placed_.size(), 2U);
  EXPECT_TRUE(
      repairs_.DescribeOutlook(kOfflineDir).contains("none of its other disks has the room"));
  room_[kFirstDataDir] = 400;
  scheduler_.RunFor(seconds(3));
  EXPECT_EQ(dirs_, (std::vector{kSecondDir, kSecondDir, kFirstDataDir}));
}

TEST_F(OfflineRepairsTest, NobodyIsAskedWhileEnoughRebuildsRun) {
  TakeOffline(kGroups, 1);
  scheduler_.RunFor(seconds(30));
  EXPECT_EQ(placed_.size(), OfflineRepairs::kAtOnce);
  EXPECT_EQ(questions_, 1);
  CarryOut(placed_.front());
  scheduler_.RunFor(seconds(3));
  EXPECT_EQ(placed_.size(), OfflineRepairs::kAtOnce + 1);
}

TEST_F(OfflineRepairsTest, ReplicasThatMustWaitDoNotHideLaterOnes) {
  TakeOffline(kGroups, 1);
  majorities_ = {groups_.back()};
  scheduler_.RunFor(seconds(10));
  EXPECT_EQ(placed_, majorities_);
}

}  // namespace
}  // namespace kronika::broker::offline_repairs_test
