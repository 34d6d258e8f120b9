// When small runs are tried, kept and given up.
#include "wal/journal/run_policy.h"

#include <gtest/gtest.h>

namespace kronika::wal::run_policy_test {
namespace {

constexpr Duration kSecond = std::chrono::seconds(1);
constexpr int kNever = 500;
constexpr LoadPeriod kDiskBound{.length = kSecond,
                                .backlogged = kSecond,
                                .stalled = kSecond,
                                .bytes = 100,
                                .bytes_eligible = 100};

LoadPeriod WrittenOnce(std::uint64_t bytes, Duration backlogged = kSecond) {
  return {.length = kSecond, .backlogged = backlogged, .bytes = bytes, .bytes_referenced = bytes};
}

class RunPolicyTest : public testing::Test {
 protected:
  int PeriodsUntilSwitch(const LoadPeriod& period) {
    const bool before = policy_.small_runs();
    int periods = 0;
    for (; periods < kNever && policy_.small_runs() == before; ++periods) policy_.Observe(period);
    return periods;
  }
  RunPolicy policy_;
};

TEST_F(RunPolicyTest, ABusyLoopOrTinyBatchesStartNoTrial) {
  LoadPeriod busy_loop = kDiskBound, tiny_batches = kDiskBound;
  busy_loop.stalled /= 2;
  tiny_batches.bytes_eligible = 0;
  EXPECT_EQ(PeriodsUntilSwitch(busy_loop), kNever);
  policy_ = {};
  EXPECT_EQ(PeriodsUntilSwitch(tiny_batches), kNever);
}

TEST_F(RunPolicyTest, AGainOutlastsASlowStartAndEndsWithTheLoad) {
  ASSERT_EQ(PeriodsUntilSwitch(kDiskBound), 3);
  for (int refused = 0; refused < 20; ++refused) policy_.Observe(kDiskBound);
  for (int starting = 0; starting < 3; ++starting) policy_.Observe(WrittenOnce(20));
  ASSERT_TRUE(policy_.small_runs());
  EXPECT_EQ(PeriodsUntilSwitch(WrittenOnce(160)), kNever);
  EXPECT_EQ(PeriodsUntilSwitch(WrittenOnce(30, {})), 8);
  EXPECT_EQ(PeriodsUntilSwitch(kDiskBound), 3);
}

TEST_F(RunPolicyTest, TheFirstSecondOfABurstIsNoBaseline) {
  LoadPeriod first = kDiskBound;
  first.bytes = first.bytes_eligible = 200;
  policy_.Observe(first);
  ASSERT_EQ(PeriodsUntilSwitch(kDiskBound), 2);
  EXPECT_EQ(PeriodsUntilSwitch(WrittenOnce(130)), kNever);
}

TEST_F(RunPolicyTest, FailedTrialsBecomeRarer) {
  for (const int wait : {3, 10, 30, 90}) {
    EXPECT_EQ(PeriodsUntilSwitch(kDiskBound), wait);
    EXPECT_EQ(PeriodsUntilSwitch(WrittenOnce(60)), 9);
  }
}

TEST_F(RunPolicyTest, ATrialThatEndsWithTheLoadHasNotFailed) {
  ASSERT_EQ(PeriodsUntilSwitch(kDiskBound), 3);
  ASSERT_LT(PeriodsUntilSwitch(WrittenOnce(30, kSecond * 2 / 3)), kNever);
  EXPECT_EQ(PeriodsUntilSwitch(kDiskBound), 3);
}

TEST_F(RunPolicyTest, ABrokerWaitsForItsPeersToSwitch) {
  ASSERT_EQ(PeriodsUntilSwitch(kDiskBound), 3);
  EXPECT_EQ(PeriodsUntilSwitch(WrittenOnce(100, {})), kNever);
}

TEST_F(RunPolicyTest, APassingStallIsNoBaseline) {
  ASSERT_EQ(PeriodsUntilSwitch(kDiskBound), 3);
  EXPECT_EQ(PeriodsUntilSwitch(WrittenOnce(1000, {})), 1);
  ASSERT_EQ(PeriodsUntilSwitch({.length = kSecond, .backlogged = kSecond, .bytes = 200}), kNever);
  ASSERT_EQ(PeriodsUntilSwitch(kDiskBound), 3);
  EXPECT_LT(PeriodsUntilSwitch(WrittenOnce(140)), 10);
}

}  // namespace
}  // namespace kronika::wal::run_policy_test
