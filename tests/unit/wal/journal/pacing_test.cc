// The rate limit, the figures by which it is chosen, and the measurement of the load.
#include <gtest/gtest.h>

#include "journal_world.h"

namespace kronika::wal::pacing_test {
namespace {

using std::chrono::milliseconds;

class JournalPacing : public testing::Test {
 protected:
  void SetUp() override {
    world_.options().first_file_bytes = world_.options().file_bytes = 1 << 20;
    ASSERT_TRUE(world_.Open());
    world_.RunFor(milliseconds(500));
  }
  void Append(JournalWrite write) {
    journal().Append(std::move(write),
                     [this](const Status& status) { durable_ += status ? 1 : 0; });
  }
  int DurableAfter(int time_ms) {
    world_.RunFor(milliseconds(time_ms));
    return durable_;
  }
  Journal& journal() { return world_.journal(); }

  JournalWorld world_;
  int durable_ = 0;
};

TEST_F(JournalPacing, OneLargeWriteIsSpreadAtTheRateUntilTheLimitEnds) {
  const JournalStatus before = journal().status();
  journal().LimitRate(400'000);
  Append(MakeEntries(1, 1, 800, 1, 1000));
  EXPECT_EQ(DurableAfter(1025), 0);
  const JournalStatus after = journal().status();
  EXPECT_NEAR(static_cast<double>(after.bytes_used - before.bytes_used), 420'000, 30'000);
  EXPECT_GE(after.commits - before.commits, 18U);
  EXPECT_GT(after.throttled, milliseconds(900));
  journal().LimitRate(std::nullopt);
  EXPECT_EQ(DurableAfter(10), 1);
  EXPECT_EQ(journal().status().writes_waiting, 0U);
  ASSERT_TRUE(world_.Reopen());
  EXPECT_EQ(world_.group(1).entries.size(), 800U);
}

TEST_F(JournalPacing, PausesAreShortAndDelayOnlyOrdinaryEntries) {
  journal().LimitRate(0);
  for (std::uint32_t group = 1; group <= 5; ++group) Append(MakeEntries(group, 1, 1));
  EXPECT_EQ(DurableAfter(10), 1);
  EXPECT_FALSE(journal().write_since());
  EXPECT_EQ(DurableAfter(200), 2);
  Append(MakeVote(4, 2, 1));
  Append(MakeEntries(kMetadataGroup.value, 1, 1));
  EXPECT_EQ(DurableAfter(10), 5) << "the vote takes its group's entry along";
  journal().Close([](const Status&) {});
  EXPECT_EQ(DurableAfter(10), 7);
}

TEST_F(JournalPacing, AdmissibleBytesPredictTheRefusal) {
  std::uint64_t index = 1;
  for (; journal().Admit(100'000); ++index) {
    const std::uint64_t admissible = journal().status().bytes_admissible;
    EXPECT_GT(admissible, 95'000U);
    EXPECT_FALSE(journal().Admit(admissible + 5000));
    ASSERT_TRUE(world_.Append(MakeEntries(1, index, 1, 1, 100'000)));
  }
  EXPECT_GT(index, 10U);
  EXPECT_LT(journal().status().bytes_admissible, 105'000U);
}

TEST_F(JournalPacing, ABacklogOnASlowDiskTurnsSmallRunsOn) {
  world_.disk().SetDelays(milliseconds(1), milliseconds(1200));
  for (std::uint32_t group = 1; group <= 100; ++group) Append(MakeEntries(group, 1, 1, 1, 15'000));
  EXPECT_FALSE(journal().status().small_runs);
  EXPECT_TRUE(world_.RunUntil([&] { return journal().status().small_runs; }));
  world_.RunFor(std::chrono::seconds(30));
  EXPECT_FALSE(journal().status().small_runs);
}

}  // namespace
}  // namespace kronika::wal::pacing_test
