// When records are refused for want of room.
#include "broker/partition/disk_reserve.h"

#include <gtest/gtest.h>

#include "base/fake/fake_files.h"
#include "base/fake/sim_loop.h"

namespace kronika::broker {
namespace {

class DiskReserveTest : public testing::Test {
 protected:
  bool LowWith(std::uint64_t free_bytes) {
    disk_.SetCapacity(disk_.used_bytes() + free_bytes);
    scheduler_.RunFor(std::chrono::seconds(2));
    return reserve_.low();
  }

  SeededRng rng_{1};
  SimScheduler scheduler_{rng_};
  SimLoop loop_{scheduler_};
  FakeDisk disk_{rng_};
  FakeFiles files_{disk_, loop_};
  DiskReserve reserve_{loop_, files_, NullLog(), 800};
};

TEST_F(DiskReserveTest, BelowTheReserveUntilAnEighthMoreIsFree) {
  reserve_.Start();
  EXPECT_FALSE(LowWith(800));
  EXPECT_TRUE(LowWith(799));
  EXPECT_TRUE(LowWith(899)) << "it does not flap";
  EXPECT_FALSE(LowWith(900));
  EXPECT_FALSE(LowWith(800));
  EXPECT_TRUE(LowWith(0));
}

TEST_F(DiskReserveTest, BelowHalfOfItFollowersRefuseToo) {
  reserve_.Start();
  EXPECT_TRUE(LowWith(400));
  EXPECT_FALSE(reserve_.nearly_full());
  LowWith(399);
  EXPECT_TRUE(reserve_.nearly_full());
  LowWith(499);
  EXPECT_TRUE(reserve_.nearly_full()) << "it does not flap";
  EXPECT_TRUE(LowWith(500));
  EXPECT_FALSE(reserve_.nearly_full());
}

TEST_F(DiskReserveTest, ItSaysWhatMayStillBeWritten) {
  EXPECT_EQ(reserve_.room(), raft::DiskRoom::kUnsaid) << "nothing is known yet";
  reserve_.Start();
  LowWith(1000);
  EXPECT_EQ(reserve_.room(), raft::DiskRoom::kEnough);
  EXPECT_EQ(reserve_.usable_bytes(), 200U);
  EXPECT_EQ(reserve_.space()->free_bytes, 1000U);
  LowWith(800);
  EXPECT_EQ(reserve_.usable_bytes(), 1U) << "0 says that producers are refused";
  LowWith(799);
  EXPECT_EQ(reserve_.room(), raft::DiskRoom::kLow);
  LowWith(899);
  EXPECT_EQ(reserve_.usable_bytes(), 0U);
  LowWith(100);
  EXPECT_EQ(reserve_.room(), raft::DiskRoom::kNearlyFull);
}

TEST_F(DiskReserveTest, UploadedSegmentsGoBelowAFifthOfTheDisk) {
  reserve_.Start();
  ASSERT_FALSE(LowWith(1100));
  EXPECT_FALSE(reserve_.ShouldDropUploaded());
  ASSERT_FALSE(LowWith(950));
  EXPECT_TRUE(reserve_.ShouldDropUploaded());
  EXPECT_FALSE(reserve_.RunsShort());
}

TEST_F(DiskReserveTest, WithAReserveOfZeroNothingIsRefused) {
  DiskReserve none(loop_, files_, NullLog(), 0);
  none.Start();
  EXPECT_FALSE(LowWith(0));
  EXPECT_FALSE(none.low());
  EXPECT_EQ(none.room(), raft::DiskRoom::kEnough);
  EXPECT_EQ(none.usable_bytes(), 0U);
}

}  // namespace
}  // namespace kronika::broker
