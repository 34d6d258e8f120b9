// Conditions that each, alone, keep records from retention or compaction.
#include <gtest/gtest.h>

#include "wal/log/batch_filter.h"
#include "wal/log/expiry.h"
#include "wal/record_builder.h"

namespace kronika::wal::deletion_conditions_test {

TEST(LogConditions, AMissingOrImpossibleAppendTimeAgesNoSegment) {
  for (const std::int64_t first_ms : {0, 500}) {
    const SegmentFacts young{
        .end_offset = 1, .first_append_time_ms = first_ms, .max_timestamp = 990};
    EXPECT_EQ(PlanExpiry({young}, first_ms / 2, {.ms = 100}, 1000).segments, 0U);
  }
}

TEST(LogConditions, ARecordWithTheKeyOfAMarkerDoesNotReplaceIt) {
  const std::string commit_key("\0\0\0\1", 4);
  OffsetMap map({}, 1 << 16, 10);
  ASSERT_TRUE(map.Put(map.Hash(AsBytes(commit_key)), 1));
  Filtered out;
  ASSERT_TRUE(
      FilterBatches(BuildTransactionMarker({.producer_id = 7, .producer_epoch = 0}, 0, true, 0),
                    {map, LastBatches(), 2}, out));
  EXPECT_EQ(out.records_kept, 1U);
}

}  // namespace kronika::wal::deletion_conditions_test
