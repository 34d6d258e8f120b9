// Searches by time in batches that are too heavy for the loop.
#include <gtest/gtest.h>

#include "log_world.h"
#include "wal/log/find_timestamp.h"

namespace kronika::wal {
namespace {

TEST(PartitionLog, AHeavyBatchIsSearchedInItsTurn) {
  LogWorld world;
  const std::string zeros(1 << 20, '\0');
  RecordBuilder builder({.codec = Codec::kZstd, .leader_epoch = 1});
  for (const int timestamp : {9, 1, 2, 3}) builder.Add({.timestamp = timestamp, .value = zeros});
  world.AppendBuilt(builder.Build(), 1000);
  for (int pass = 0; pass < 2; ++pass) {
    world.log().SetLogStart(1);
    EXPECT_EQ(*world.Find(3), (OffsetAndTimestamp{3, 3}));
    EXPECT_EQ(*world.Find(4), std::nullopt);
    EXPECT_EQ(*world.FindLargest(), (OffsetAndTimestamp{3, 3}));
    ASSERT_TRUE(world.Checkpoint());
    world.Restart();
  }
  std::vector<Result<std::optional<OffsetAndTimestamp>>> found;
  FindTimestampInRun(world.environment().heavy_reads, world.journal().front().batch, 3, 1,
                     [&](auto result) { found.push_back(std::move(result)); });
  EXPECT_TRUE(found.empty()) << "it was read on the loop";
  world.scheduler().RunFor(std::chrono::seconds(1));
  EXPECT_EQ(found.size(), 1U);
}

}  // namespace
}  // namespace kronika::wal
