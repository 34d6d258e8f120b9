// Limits that two loops share.
#include "base/limits/shared_limit.h"

#include <gtest/gtest.h>

#include "base/disk/disk_pacer.h"
#include "base/fake/sim_loop.h"

namespace kronika::shared_limit_test {
namespace {

using std::chrono::milliseconds;

class TwoLoops : public testing::Test {
 protected:
  static constexpr Usage kJob{.jobs = 1};
  static constexpr UsageMax kOneJob{.jobs = 1};

  SeededRng rng_{1};
  SimScheduler scheduler_{rng_};
  SimLoop first_loop_{scheduler_};
  SimLoop second_loop_{scheduler_};
  SharedUsage usage_ = SharedUsage::ForSeveralLoops();
  std::optional<SharedLimit> first_{std::in_place, first_loop_, usage_};
  SharedLimit second_{second_loop_, usage_};
};

TEST_F(TwoLoops, OneMayTakeAllButDoesNotOvertakeAWaiter) {
  constexpr UsageMax kMax{.bytes = 100};
  ASSERT_TRUE(first_->TryTake({.bytes = 100}, kMax));
  EXPECT_FALSE(second_.TryTake({.bytes = 60}, kMax));
  EXPECT_TRUE(first_->OthersWait());
  first_->Release({.bytes = 100});
  EXPECT_FALSE(first_->TryTake({.bytes = 41}, kMax));
  EXPECT_TRUE(first_->TryTake({.bytes = 40}, kMax));
  EXPECT_TRUE(second_.TryTake({.bytes = 60}, kMax));
}

TEST_F(TwoLoops, AWaiterThatStopsAskingLosesItsPlace) {
  ASSERT_TRUE(first_->TryTake(kJob, kOneJob));
  ASSERT_FALSE(second_.TryTake(kJob, kOneJob));
  first_->Release(kJob);
  scheduler_.RunFor(SharedLimit::kPlaceKept);
  EXPECT_TRUE(first_->TryTake(kJob, kOneJob));
}

TEST_F(TwoLoops, ALongJobCountsUntilItsLoopStalls) {
  ASSERT_TRUE(first_->TryTake(kJob, kOneJob));
  scheduler_.RunFor(3 * SharedLimit::kStalledAfter);
  EXPECT_FALSE(second_.TryTake(kJob, kOneJob));
  first_loop_.Pause();
  scheduler_.RunFor(SharedLimit::kStalledAfter);
  EXPECT_TRUE(second_.TryTake(kJob, kOneJob));
}

TEST_F(TwoLoops, TheLimitIsReachedOnlyForALoopThatHoldsSomething) {
  first_->Take({.bytes = 100});
  EXPECT_FALSE(second_.IsReached({.bytes = 100}));
  second_.Take({.bytes = 1});
  EXPECT_TRUE(second_.IsReached({.bytes = 100}));
  first_.reset();
  EXPECT_FALSE(second_.IsReached({.bytes = 100}));
}

TEST_F(TwoLoops, DiskPacersShareProducersAndRate) {
  bool has_producers = false;
  DiskPacer main(first_loop_, NullLog(), milliseconds(10));
  main.WatchProducers([&] { return has_producers; });
  DiskPacer further(second_loop_, main);
  const auto sync_slowly = [&] {
    scheduler_.RunFor(DiskPacer::kWindow);
    main.OnDiskRead(1);
    Done<void> done = further.TimeSync([](const Status&) {});
    scheduler_.RunFor(milliseconds(50));
    done({});
  };
  sync_slowly();
  EXPECT_FALSE(further.IsThrottling());
  has_producers = true;
  sync_slowly();
  ASSERT_TRUE(main.IsThrottling());

  int main_pieces = 0, further_pieces = 0;
  main.Schedule(ReadSpeed::kPaced, 1 << 20, [&](auto, auto) { ++main_pieces; });
  further.Schedule(ReadSpeed::kPaced, 1 << 20, [&](auto, auto) { ++further_pieces; });
  scheduler_.RunFor(milliseconds(120));
  EXPECT_LE(main_pieces + further_pieces, 9) << "one loop alone gets 8";
  EXPECT_GE(std::min(main_pieces, further_pieces), 3);
  scheduler_.RunFor(DiskPacer::kHold);
  EXPECT_GT(main.paused(), milliseconds(800)) << "each has waited about 480 ms";
}

}  // namespace
}  // namespace kronika::shared_limit_test
