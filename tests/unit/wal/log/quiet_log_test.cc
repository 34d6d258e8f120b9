// Rules by age in a log that gets too few bytes for a chunk.
#include <gtest/gtest.h>

#include "compaction_world.h"

namespace kronika::wal {
namespace {

class QuietLog : public testing::Test {
 protected:
  void AppendAt(std::int64_t ms, const std::string& key, std::optional<std::string> value) {
    world_.now_ms = ms;
    world_.AppendKeyed({.records = {{key, std::move(value)}}});
  }
  // As the owner's timer does.
  void Look() {
    world_.log().WriteAged();
    world_.Settle();
  }

  CompactionWorld world_{1, {.segment_ms = 2000}};
};

TEST_F(QuietLog, SegmentsEndByAgeWheneverTheyAreWritten) {
  for (const std::int64_t ms : {10'000, 12'000, 12'001, 13'000, 20'000}) AppendAt(ms, "a", "v");
  ASSERT_TRUE(world_.Checkpoint());
  std::vector<std::int64_t> bases;
  for (const auto& segment : world_.manifest().segments) bases.push_back(segment.base_offset);
  EXPECT_EQ(bases, (std::vector<std::int64_t>{0, 2, 4}));
}

TEST_F(QuietLog, IsCompactedOnceARecordBeginsANewSegment) {
  for (const std::int64_t began : {10'000, 20'000}) {  // without a segment, then with some
    const std::int64_t written = world_.log().written_offset();
    AppendAt(began, "a", "secret");
    AppendAt(began + 1, "a", std::nullopt);
    Look();
    EXPECT_EQ(world_.log().written_offset(), written) << "no rule needs them in a segment yet";
    AppendAt(began + 10'000, "b", "v");
    Look();
    const CompactionRules rules{.dirty_ratio_min = 1, .lag_max_ms = 2000};
    ASSERT_TRUE(world_.log().PlanCompaction(rules, world_.now_ms).due);
    ASSERT_TRUE(world_.Compact());
    for (const auto& record : world_.ReadAll(world_.log())) EXPECT_NE(record.value, "secret");
  }
}

TEST_F(QuietLog, ASegmentIsAsOldAsItsOwnLastRecord) {
  AppendAt(10'000, "a", "v");
  AppendAt(11'000, "a", "v");
  AppendAt(50'000, "a", "v");
  Look();
  EXPECT_FALSE(world_.log().PlanCompaction({.lag_min_ms = 39'001}, 50'000).due);
  EXPECT_TRUE(world_.log().PlanCompaction({.lag_min_ms = 39'000}, 50'000).due);
  EXPECT_EQ(world_.log().PlanExpiry({.ms = 30'000}, 50'000).before, 2);
}

TEST_F(QuietLog, AShorterAgeCountsForWhatWaitsToBeWritten) {
  AppendAt(10'000, "a", "v");
  AppendAt(11'000, "a", "v");
  world_.log().SetOptions({.segment_ms = 500});
  Look();
  EXPECT_EQ(world_.log().PlanCompaction({}, 11'000).uncleanable_from, 1);
}

}  // namespace
}  // namespace kronika::wal
