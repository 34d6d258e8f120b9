// SharedBytes: what each loop may hold, and when it is asked to give bytes back.
#include "base/limits/shared_bytes.h"

#include <gtest/gtest.h>

#include <thread>
#include <vector>

#include "base/fake/sim_loop.h"
#include "base/limits/shared_limit.h"

namespace kronika {
namespace {

class SharedBytesTest : public testing::Test {
 protected:
  SeededRng rng_{1};
  SimScheduler scheduler_{rng_};
  SimLoop loop_{scheduler_};
};

TEST_F(SharedBytesTest, ASingleLoopHasAll) {
  LoopBytes only(loop_, SharedBytes(1600));
  only.Set(1700);
  EXPECT_EQ(only.Limit(), 1600U);
  EXPECT_FALSE(only.is_shared());
}

TEST_F(SharedBytesTest, ALoopBorrowsAllButTheOthersOwnParts) {
  const SharedBytes budget(1600, 2);
  const LoopBytes modest(loop_, budget);
  {
    LoopBytes greedy(loop_, budget);
    EXPECT_EQ(greedy.Limit(), 1500U);
    greedy.Set(1000);
    EXPECT_EQ(modest.Limit(), 600U);
    greedy.Set(5000);
    EXPECT_EQ(modest.Limit(), 100U);
  }
  EXPECT_EQ(modest.Limit(), 1500U);
}

TEST_F(SharedBytesTest, OnlyABorrowerIsAwaitedAndNotForEver) {
  const SharedBytes budget(1600, 2);
  LoopBytes waiter(loop_, budget);
  LoopBytes holder(loop_, budget);
  const Instant until = Instant() + std::chrono::seconds(1);
  waiter.NoteWait(until);
  holder.Set(100);
  EXPECT_FALSE(holder.IsAwaited(Instant()));
  holder.Set(101);
  EXPECT_TRUE(holder.IsAwaited(Instant()));
  EXPECT_FALSE(holder.IsAwaited(until));
  waiter.Set(101);
  EXPECT_FALSE(waiter.IsAwaited(Instant())) << "by itself";
}

TEST_F(SharedBytesTest, ALoanCountsOnlyWhileItsLoopRuns) {
  const SharedBytes budget(1600, 2);
  const LoopBytes other(loop_, budget);
  LoopBytes stalled(loop_, budget);
  stalled.Set(1500);
  EXPECT_EQ(other.Limit(), 100U);
  scheduler_.RunFor(SharedLimit::kStalledAfter);
  EXPECT_EQ(other.Limit(), 1500U);
  stalled.Renew();
  EXPECT_EQ(other.Limit(), 100U);
  stalled.Set(0);
  EXPECT_EQ(other.Limit(), 1500U);
}

TEST_F(SharedBytesTest, ThreadsGiveBackWhatTheyBorrowed) {
  const SharedBytes budget(3200, 4);
  std::vector<std::jthread> threads(3);
  for (std::jthread& thread : threads) {
    thread = std::jthread([this, budget] {
      LoopBytes part(loop_, budget);
      for (std::size_t i = 0; i < 100'000; ++i) part.Set(i * 7 % part.Limit());
    });
  }
  threads.clear();
  EXPECT_EQ(LoopBytes(loop_, budget).Limit(), 2900U);
}

}  // namespace
}  // namespace kronika
