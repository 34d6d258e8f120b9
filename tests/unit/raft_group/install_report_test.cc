// Bytes and time that a peer's installs have left.
#include "raft/snapshot/install_report.h"

#include <gtest/gtest.h>

#include "base/fake/sim_loop.h"
#include "base/rng.h"

namespace kronika::raft::install_report_test {
namespace {

constexpr BrokerId kPeer{3};

class InstallReportTest : public testing::Test {
 protected:
  void SetUp() override {
    for (int i = 0; i < 10; ++i) report_.OnQueued(kPeer);
  }
  void Send(std::size_t bytes_per_second, int seconds) {
    for (int i = 0; i < seconds; ++i) {
      scheduler_.RunFor(std::chrono::seconds(1));
      report_.OnSent(kPeer, bytes_per_second);
    }
  }

  SeededRng rng_{1};
  SimScheduler scheduler_{rng_};
  SimLoop loop_{scheduler_};
  InstallReport report_{loop_, NullLog()};
};

TEST_F(InstallReportTest, WhatHasNotBegunCountsAsTheAverage) {
  EXPECT_EQ(report_.Estimate(kPeer, {.installs = 10}).seconds_left, -1);
  Send(100, 4);
  report_.OnDone("t-0", kPeer, "", 300);
  const CatchUp left =
      report_.Estimate(kPeer, {.installs = 9, .measured = 1, .sent_bytes = 100, .bytes_left = 400});
  EXPECT_EQ(left.bytes_left, 400U + 8 * 400);
  EXPECT_EQ(left.seconds_left, 36);
}

TEST_F(InstallReportTest, TheTimeGoesByWhatIsGainedLately) {
  Send(1000, 60);
  Send(100, 12);
  InstallReport::Open open{.installs = 1, .measured = 1, .bytes_left = 1000};
  EXPECT_EQ(report_.Estimate(kPeer, open).seconds_left, 10);
  open.growth_per_second = 50;
  EXPECT_EQ(report_.Estimate(kPeer, open).seconds_left, 20);
  open.growth_per_second = 100;
  EXPECT_EQ(report_.Estimate(kPeer, open).seconds_left, -1);
}

}  // namespace
}  // namespace kronika::raft::install_report_test
