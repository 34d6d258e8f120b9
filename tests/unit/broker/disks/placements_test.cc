// Where partition folders are placed, what a start makes of them, and how disks are evened out.
#include "broker/disks/placements.h"

#include <gtest/gtest.h>

#include "base/fake/fake_kv.h"
#include "base/fake/sim_loop.h"
#include "broker/disks/evening.h"
#include "broker/disks/placement_start.h"
#include "wal/log/segment/names.h"

namespace kronika::broker::placements_test {
namespace {

using enum DirSuitability;
using Names = std::set<std::string>;
using Removals = std::vector<std::pair<DataDirId, std::string>>;
constexpr std::uint64_t kGiB = std::uint64_t{1} << 30;

Placement In(DataDirId dir) {
  return {.dir = dir, .wanted = dir};
}

class PlacementsTest : public testing::Test {
 protected:
  DataDirId Assign(const std::string& folder, const std::vector<DirSuitability>& suitability,
                   bool is_internal = false) {
    return placements_.Assign(folder, is_internal, suitability, batch_).dir;
  }
  PlacementMap Stored() {
    kv_.Apply(std::exchange(batch_, {}), Durability::kSynced, [](const Status&) {});
    scheduler_.RunFor(std::chrono::seconds(1));
    return LoadPlacements(kv_).value();
  }

  const std::vector<DirSuitability> usual_{kGood, kGood, kGood, kUnusable};
  Placements placements_{{{"/a"}, {"/b"}, {"/c"}, {"/d", "it is not mounted"}}};
  KvBatch batch_;
  SeededRng rng_{1};
  SimScheduler scheduler_{rng_};
  SimLoop loop_{scheduler_};
  FakeKvStore store_{rng_};
  FakeKv kv_{store_, loop_};
};

TEST_F(PlacementsTest, NewFoldersAreSpreadByCountAndOnlyFurtherDirectoriesLeaveRecords) {
  for (int i = 0; i < 9; ++i) Assign("t-" + std::to_string(i), usual_);
  EXPECT_EQ(placements_.CountReplicas(), (std::vector<std::size_t>{3, 3, 3, 0}));
  EXPECT_EQ(Stored().size(), 6U);
  EXPECT_EQ(Assign("t-4", {kGood, kCordoned, kGood, kUnusable}), 1U) << "a restart moves nothing";
  placements_.Release("t-4", batch_);
  EXPECT_EQ(Stored().size(), 5U);
  EXPECT_EQ(Assign("u-0", usual_), 1U);
}

TEST_F(PlacementsTest, RoomAndCordonsComeBeforeTheCount) {
  for (const char* folder : {"t-0", "t-1"})
    EXPECT_EQ(Assign(folder, {kCordoned, kFillsUp, kGood, kUnusable}), 2U);
  EXPECT_EQ(Assign("t-2", {kCordoned, kCordoned, kLow, kUnusable}), 2U);
  placements_.Prefer("t-3", 2);
  EXPECT_EQ(Assign("t-3", usual_), 2U);
}

TEST_F(PlacementsTest, InternalTopicsStayInTheFirstDirectoryWithoutCrowdingOthersOut) {
  for (const char* folder : {"__t-0", "__t-1", "__t-2"})
    EXPECT_EQ(Assign(folder, usual_, true), 0U);
  EXPECT_EQ(Assign("t-0", usual_), 0U);
  EXPECT_NE(Assign("__t-3", {kCordoned, kGood, kGood, kUnusable}, true), 0U);
}

TEST_F(PlacementsTest, AFolderOfAnOfflineDirectoryIsPlacedAnewOrRetiredLater) {
  placements_.Load({{"t-0", In(3)}, {"t-1", In(3)}}, {"t-0", "t-1"});
  EXPECT_TRUE(placements_.IsOffline("t-0"));
  EXPECT_EQ(Assign("t-0", {kLow, kGood, kGood, kUnusable}), 1U);
  placements_.Release("t-1", batch_);
  EXPECT_EQ(Stored(), (PlacementMap{{"t-0", In(1)}, {"t-1", {3, 3, true}}}));
  EXPECT_EQ(placements_.CountReplicas(), (std::vector<std::size_t>{0, 1, 0, 0}));
}

class PlacementStartTest : public testing::Test {
 protected:
  PlacementStartTest() {
    with_segments_.segments.emplace_back();
    found_.manifests["t-0"] = &with_segments_;
  }
  PlacementPlan Plan(const std::optional<Placement>& record,
                     std::vector<std::optional<Names>> listings) {
    if (record) found_.records["t-0"] = *record;
    found_.listings = std::move(listings);
    return PlanPlacements(found_);
  }

  wal::Manifest with_segments_;
  FoundFolders found_;
};

TEST_F(PlacementStartTest, OfTwoCopiesThatOfTheRecordStays) {
  const PlacementPlan before_record = Plan({}, {Names{"t-0"}, Names{"t-0", "t-0.7-future"}});
  EXPECT_EQ(before_record.to_remove, (Removals{{1, "t-0.7-future"}, {1, "t-0"}}));
  const PlacementPlan after_record = Plan(In(1), {Names{"t-0"}, Names{"t-0"}});
  EXPECT_EQ(after_record.to_remove, (Removals{{0, "t-0"}}));
  EXPECT_TRUE(after_record.records.empty());
}

TEST_F(PlacementStartTest, TheOnlyCopyIsTakenWhereItIs) {
  const PlacementPlan plan = Plan(In(1), {Names{}, Names{}, Names{"t-0"}});
  EXPECT_EQ(plan.placements.at("t-0"), In(2));
  EXPECT_EQ(plan.to_remove, Removals());
  EXPECT_FALSE(plan.records.empty());
}

TEST_F(PlacementStartTest, NothingIsConcludedWhileItsDirectoryIsOffline) {
  const PlacementPlan plan = Plan(In(1), {Names{"t-0"}, std::nullopt});
  EXPECT_EQ(plan.placements.at("t-0"), In(1));
  EXPECT_EQ(plan.to_remove, Removals());
}

TEST_F(PlacementStartTest, AnInstallStaysInTheDirectoryThatHasItsStagedFolder) {
  const PlacementPlan plan =
      Plan(Placement{1, 1, false, true}, {Names{"t-0"}, Names{"t-0.7-install"}});
  EXPECT_EQ(plan.placements.at("t-0"), In(1));
  EXPECT_EQ(plan.to_swap.size(), 1U);
  EXPECT_EQ(plan.to_remove, (Removals{{0, "t-0"}}));
}

TEST_F(PlacementStartTest, UnknownFoldersAreKeptAndRetiredOnesAreNot) {
  found_.manifests.clear();
  EXPECT_EQ(Plan({}, {Names{"t-0"}, Names{"t-0"}}).to_remove, Removals());
  const PlacementPlan plan = Plan(Placement{1, 1, true}, {Names{}, Names{"t-0"}});
  EXPECT_EQ(plan.to_remove, (Removals{{1, "t-0"}}));
  EXPECT_FALSE(plan.placements.contains("t-0"));
}

TEST_F(PlacementStartTest, ACopyThatARecoveryAbandonedIsMovedAside) {
  const Salvage salvage = Salvage::Of("t-0", {7}, {2});
  found_.records[salvage.RecordKey()] = In(1);
  const PlacementPlan offline = Plan({}, {Names{"t-0"}, std::nullopt});
  EXPECT_TRUE(offline.records.empty());
  for (const Placement& own : {In(0), Placement{1, 1, true}}) {
    const PlacementPlan plan = Plan(own, {Names{"t-0"}, Names{"t-0"}});
    EXPECT_EQ(plan.to_salvage, (std::vector{std::pair(DataDirId{1}, salvage)}));
    EXPECT_EQ(plan.to_remove, Removals());
  }
  const PlacementPlan interrupted = Plan(In(1), {Names{}, Names{"t-0"}});
  EXPECT_TRUE(interrupted.to_salvage.empty());
  EXPECT_EQ(interrupted.placements, (PlacementMap{{"t-0", In(1)}}));
}

TEST_F(PlacementStartTest, ASalvageFolderIsNoPartitionFolder) {
  const std::string name = Salvage::Of(std::string(249, 'x') + "-10000", {7}, {2}).name;
  EXPECT_EQ(name.size(), 255U);
  EXPECT_FALSE(Plan({}, {Names{"t-0"}, Names{name}}).placements.contains(name));
}

TEST(SideDirectories, AreKnownByTheirGroupEvenIfTheNameWasCut) {
  const std::string longest = std::string(249, 'x') + "-10000";
  EXPECT_EQ(wal::GroupOfSideDirectory(wal::FutureDirectory(longest, {7})), GroupId{7});
  EXPECT_EQ(wal::GroupOfSideDirectory("t-0.7-install.7-delete"), GroupId{7});
  for (const char* name : {"t.7-install-0", "t.7-3", "t-future", "lost+found", ""})
    EXPECT_EQ(wal::GroupOfSideDirectory(name), std::nullopt) << name;
}

DirFill Disk(DataDirId dir, std::uint64_t total_gib, std::uint64_t usable_gib) {
  return {dir, dir, total_gib * kGiB, usable_gib * kGiB, true};
}

TEST(Evening, MakesDisksOfAnySizeEquallyFull) {
  const std::vector<Evening> plans = PlanEvening({Disk(0, 100, 20), Disk(1, 300, 300)});
  ASSERT_EQ(plans.size(), 1U);
  EXPECT_EQ(plans[0].to, 1U);
  EXPECT_NEAR(static_cast<double>(plans[0].bytes) / kGiB, 60, 0.01);
  EXPECT_EQ(
      ChooseReplicas({{{1}, 70 * kGiB}, {{2}, 15 * kGiB}, {{3}, 50 * kGiB}, {{4}, 0}}, plans[0]),
      std::vector<GroupId>{{3}});
}

TEST(Evening, LeavesSmallGapsCordonsAndOneFileSystemAlone) {
  EXPECT_TRUE(PlanEvening({Disk(0, 100, 41), Disk(1, 100, 50)}).empty());
  DirFill other = Disk(1, 100, 100);
  other.is_cordoned = true;
  EXPECT_TRUE(PlanEvening({Disk(0, 100, 0), other}).empty());
  other.is_cordoned = false;
  other.file_system = 0;
  EXPECT_TRUE(PlanEvening({Disk(0, 100, 0), other}).empty());
}

TEST(Evening, ALowDirectoryGivesUpEvenEmptyReplicas) {
  const std::vector<Evening> plans = PlanEvening({Disk(0, 100, 0), Disk(1, 100, 4)});
  ASSERT_EQ(plans, (std::vector<Evening>{{0, 1, 2 * kGiB, true}}));
  EXPECT_EQ(ChooseReplicas({{{1}, 0}}, plans[0]).size(), 1U);
}

}  // namespace
}  // namespace kronika::broker::placements_test
