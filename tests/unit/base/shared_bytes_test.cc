// SharedBytes: what each loop may hold, and when it is asked to give bytes back.
#include "base/limits/shared_bytes.h"

#include <gtest/gtest.h>

#include <thread>
#include <vector>

namespace kronika {
namespace {

TEST(SharedBytes, ASingleLoopHasAll) {
  LoopBytes only(SharedBytes(1600));
  only.Set(1700);
  EXPECT_EQ(only.Limit(), 1600U);
  EXPECT_FALSE(only.is_shared());
}

TEST(SharedBytes, ALoopBorrowsAllButTheOthersOwnParts) {
  const SharedBytes budget(1600, 2);
  const LoopBytes modest(budget);
  {
    LoopBytes greedy(budget);
    EXPECT_EQ(greedy.Limit(), 1500U);
    greedy.Set(1000);
    EXPECT_EQ(modest.Limit(), 600U);
    greedy.Set(5000);
    EXPECT_EQ(modest.Limit(), 100U);
  }
  EXPECT_EQ(modest.Limit(), 1500U);
}

TEST(SharedBytes, OnlyABorrowerIsAwaitedAndNotForEver) {
  const SharedBytes budget(1600, 2);
  LoopBytes waiter(budget);
  LoopBytes holder(budget);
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

TEST(SharedBytes, ThreadsGiveBackWhatTheyBorrowed) {
  const SharedBytes budget(3200, 4);
  std::vector<std::jthread> threads(3);
  for (std::jthread& thread : threads) {
    thread = std::jthread([budget] {
      LoopBytes part(budget);
      for (std::size_t i = 0; i < 100'000; ++i) part.Set(i * 7 % part.Limit());
    });
  }
  threads.clear();
  EXPECT_EQ(LoopBytes(budget).Limit(), 2900U);
}

}  // namespace
}  // namespace kronika
