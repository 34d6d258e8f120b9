// Which segments retention lets go; see wal/log/expiry.h.
#include "wal/log/expiry.h"

#include <gtest/gtest.h>

#include "wal/record_batch.h"

namespace kronika::wal::expiry_test {
namespace {

// Four segments of ten offsets and 100 bytes; their records were sent and appended from 0 on, one a
// millisecond.
std::vector<SegmentFacts> FourSegments() {
  std::vector<SegmentFacts> out;
  for (int i = 0; i < 4; ++i) {
    out.push_back({.base_offset = i * 10,
                   .end_offset = i * 10 + 10,
                   .bytes = 100,
                   .first_append_time_ms = i * 10,
                   .max_timestamp = i * 10 + 9});
  }
  return out;
}
constexpr std::int64_t kLast = 39;  // append

TEST(Expiry, NothingGoesWithoutALimit) {
  const Expiry all = PlanExpiry(FourSegments(), kLast, {}, 1LL << 60);
  EXPECT_EQ(all.before, 0);
  EXPECT_EQ(all.segments, 0U);
  EXPECT_TRUE(RetentionRules{}.keep_all());
}

TEST(Expiry, ASegmentIsAsYoungAsItsYoungestRecord) {
  EXPECT_EQ(PlanExpiry(FourSegments(), kLast, {.ms = 100}, 109).before, 0);
  EXPECT_EQ(PlanExpiry(FourSegments(), kLast, {.ms = 100}, 110).before, 10);
  EXPECT_EQ(PlanExpiry(FourSegments(), kLast, {.ms = 100}, 130).before, 30);
}

TEST(Expiry, TheSegmentThatIsWrittenToGoesWithTheOthers) {
  const Expiry all = PlanExpiry(FourSegments(), kLast, {.ms = 100}, 140);
  EXPECT_EQ(all.before, 40);
  EXPECT_EQ(all.bytes, 400U);
  EXPECT_EQ(all.by_age, 4U);
}

// The clock of its producer is wrong: the time of the append counts.
TEST(Expiry, ARecordFromTheFutureDoesNotPinItsSegment) {
  auto segments = FourSegments();
  segments[1].max_timestamp = 1LL << 50;
  segments[3].max_timestamp = 1LL << 50;
  EXPECT_EQ(PlanExpiry(segments, kLast, {.ms = 100}, 119).before, 10);
  EXPECT_EQ(PlanExpiry(segments, kLast, {.ms = 100}, 121).before, 20);
  EXPECT_EQ(PlanExpiry(segments, kLast, {.ms = 100}, 140).before, 40);
}

// Copied from elsewhere long after it was written.
TEST(Expiry, ARecordOfThePastIsAsOldAsItSays) {
  auto segments = FourSegments();
  for (auto& segment : segments) segment.first_append_time_ms = 1000;
  EXPECT_EQ(PlanExpiry(segments, 1000, {.ms = 100}, 1001).before, 40);
}

TEST(Expiry, WithoutAnAppendTimeTheRecordsSayHowOldTheyAre) {
  auto segments = FourSegments();
  EXPECT_EQ(PlanExpiry(segments, 0, {.ms = 100}, 139).before, 30);
  EXPECT_EQ(PlanExpiry(segments, 0, {.ms = 100}, 140).before, 40);
  segments[3].max_timestamp = kNoTimestamp;
  EXPECT_EQ(PlanExpiry(segments, 0, {.ms = 100}, 1LL << 50).before, 30) << "nobody knows";
}

TEST(Expiry, RecordsWithoutATimeAreAsOldAsTheirAppend) {
  auto segments = FourSegments();
  for (auto& segment : segments) segment.max_timestamp = -1;
  EXPECT_EQ(PlanExpiry(segments, kLast, {.ms = 100}, 115).before, 10);
}

TEST(Expiry, BySizeNoLessStaysThanTheLimit) {
  EXPECT_EQ(PlanExpiry(FourSegments(), kLast, {.bytes = 400}, 0).before, 0);
  EXPECT_EQ(PlanExpiry(FourSegments(), kLast, {.bytes = 301}, 0).before, 0);
  EXPECT_EQ(PlanExpiry(FourSegments(), kLast, {.bytes = 300}, 0).before, 10);
  EXPECT_EQ(PlanExpiry(FourSegments(), kLast, {.bytes = 1}, 0).before, 30);
  EXPECT_EQ(PlanExpiry(FourSegments(), kLast, {.bytes = 0}, 0).before, 40);
  EXPECT_EQ(PlanExpiry(FourSegments(), kLast, {.bytes = 0}, 0).by_age, 0U);
}

// A young segment keeps what lies behind it, however old that is.
TEST(Expiry, OnlyTheFrontGoes) {
  auto segments = FourSegments();
  segments[1].max_timestamp = 500;
  segments[2].first_append_time_ms = 500;
  EXPECT_EQ(PlanExpiry(segments, kLast, {.ms = 100}, 550).before, 10);
}

}  // namespace
}  // namespace kronika::wal::expiry_test
