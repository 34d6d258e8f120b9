// How `kronika broker empty-dir` spreads the replicas of a directory.
//
// Single thread.
#include "cmd/kronika/disks/emptying_plan.h"

#include <gtest/gtest.h>

namespace kronika::cmd {
namespace {

constexpr std::int64_t kPlanGiB = std::int64_t{1} << 30;

// "/a" is emptied; "/b" has three times the room of "/c".
client::DataDirs ThreeDirs(std::int32_t replicas, std::int64_t bytes_each) {
  client::DataDirs dirs = {{.path = "/a", .usable_bytes = kPlanGiB},
                           {.path = "/b", .usable_bytes = 30 * kPlanGiB},
                           {.path = "/c", .usable_bytes = 10 * kPlanGiB}};
  for (std::int32_t i = 0; i < replicas; ++i) dirs[0].replicas[{"t", i}] = bytes_each;
  return dirs;
}

std::string RefusalOfEmptying(const client::DataDirs& dirs) {
  const auto plan = PlanEmptying(dirs, dirs[0]);
  return plan ? "" : plan.error().text;
}

TEST(EmptyingPlan, SpreadsByRoomAlsoManyEmptyReplicas) {
  for (const std::int64_t bytes : {0, 1'000'000}) {
    const auto dirs = ThreeDirs(25'000, bytes);
    const EmptyingPlan plan = PlanEmptying(dirs, dirs[0]).value();
    EXPECT_EQ(plan.moves.size(), 25'000U);
    EXPECT_NEAR(static_cast<double>(plan.shares.at("/c").replicas), 6250, 1);
  }
}

TEST(EmptyingPlan, LeavesMovesInProgressAloneAndReservesTheirRoom) {
  auto dirs = ThreeDirs(2, 9 * kPlanGiB);
  dirs[0].replicas[{"t", 0}] = 29 * kPlanGiB;
  dirs[1].incoming[{"t", 0}] = kPlanGiB;
  EXPECT_EQ(PlanEmptying(dirs, dirs[0]).value().moves, (client::DirMoves{{{"t", 1}, "/c"}}));
  const DirContents held = ContentsOf(dirs, dirs[0]);
  EXPECT_EQ(held.leaving, 1);
  EXPECT_EQ(held.bytes - held.bytes_copied, 37 * kPlanGiB);
  EXPECT_EQ(ContentsOf(dirs, dirs[1]).bytes, 0) << "a future replica is not counted twice";
}

TEST(EmptyingPlan, CancelsMovesIntoTheSource) {
  auto dirs = ThreeDirs(0, 0);
  dirs[2].replicas[{"t", 0}] = 100;
  dirs[0].incoming[{"t", 0}] = 10;
  EXPECT_EQ(PlanEmptying(dirs, dirs[0]).value().cancellations,
            (client::DirMoves{{{"t", 0}, "/c"}}));
}

TEST(EmptyingPlan, SaysWhyItDoesNotFit) {
  EXPECT_EQ(RefusalOfEmptying(ThreeDirs(40, kPlanGiB)), "");
  EXPECT_TRUE(RefusalOfEmptying(ThreeDirs(41, kPlanGiB))
                  .starts_with("its replicas need 41.0GiB, and the other directories have room "
                               "for 40.0GiB"));
  EXPECT_TRUE(RefusalOfEmptying(ThreeDirs(1, 31 * kPlanGiB)).contains("for t-0 (31.0GiB)"));
  auto dirs = ThreeDirs(1, 0);
  dirs[1].is_cordoned = true;
  dirs[2].is_online = false;
  EXPECT_TRUE(RefusalOfEmptying(dirs).ends_with("/b is cordoned, /c is offline"));
  dirs[1] = {.path = "/b", .usable_bytes = 0};
  EXPECT_TRUE(RefusalOfEmptying(dirs).contains("/b is low on space"));
  dirs.resize(1);
  EXPECT_TRUE(RefusalOfEmptying(dirs).contains("only data directory"));
}

TEST(EmptyingPlan, FindsAPathInAnySpelling) {
  const auto dirs = ThreeDirs(0, 0);
  for (const char* path : {"/b", "/b/", "/b//", "/a/../b/."})
    EXPECT_EQ(FindDirByPath(dirs, path).value(), &dirs[1]) << path;
  for (const char* path : {"", "b", "/", "/bb", "/b/topics"})
    EXPECT_TRUE(FindDirByPath(dirs, path).error().text.ends_with("it has /a, /b, /c")) << path;
}

TEST(EmptyingPlan, KeepsOtherCordons) {
  const auto dirs = ThreeDirs(0, 0);
  EXPECT_EQ(ChangeCordons(dirs, "", "/a", true), "/a");
  EXPECT_EQ(ChangeCordons(dirs, "/c,/removed", "/a", true), "/a,/c");
  EXPECT_EQ(ChangeCordons(dirs, "*", "/b", false), "/a,/c");
  EXPECT_EQ(ChangeCordons(dirs, "/a", "/a", false), "");
  auto all_flagged = dirs;
  for (auto& dir : all_flagged) dir.is_cordoned = true;
  EXPECT_EQ(ChangeCordons(all_flagged, "/a", "/a", false), "");
}

}  // namespace
}  // namespace kronika::cmd
