// One stored record, and one log line, for the scrubbers of several shards.
#include "broker/scrub/scrub_progress.h"

#include <gtest/gtest.h>

#include "base/fake/fake_kv.h"
#include "base/fake/sim_loop.h"
#include "broker/scrub/scrub_counters.h"
#include "tests/support/cpp/log_lines.h"

namespace kronika::broker::scrub_progress_test {
namespace {

using namespace std::chrono_literals;

// Of two further shards, the first has the even groups.
constexpr GroupId kEven{10}, kOdd{11};

class ScrubProgressTest : public testing::Test {
 protected:
  ScrubProgressTest() { Restart(); }
  void Restart() {
    scheduler_.RunFor(1s);
    progress_.emplace(
        ScrubProgress::Environment{loop_, kv_, log_, map_, [this] { return may_store_; }});
  }
  ScrubProgressLink Link(ShardId shard) { return progress_->LinkTo(shard, *ends_.second); }

  SeededRng rng_{1};
  SimScheduler scheduler_{rng_};
  SimLoop loop_{scheduler_};
  FakeKvStore store_{rng_};
  FakeKv kv_{store_, loop_};
  LogLines log_{LogLevel::kInfo};
  const ShardMap map_{3, [] { return std::make_shared<metadata::Image>(); }};
  const Mailbox::Ends ends_ = Mailbox::Connect(loop_, loop_, [] { return 1ms; });
  bool may_store_ = true;
  std::optional<ScrubProgress> progress_;
};

TEST_F(ScrubProgressTest, ARestartResumesWhereTheSlowestShardWas) {
  Link(0).store({.began_ms = 50, .whole_ms = 60});
  Link(1).store({.began_ms = 52, .whole_ms = 20, .next = GroupId{30}});
  Link(2).store({.began_ms = 51, .whole_ms = 21, .next = kOdd});
  Restart();
  for (ShardId shard = 0; shard < map_.size(); ++shard)
    EXPECT_EQ(Link(shard).stored, (ScrubRecord{.began_ms = 50, .whole_ms = 20, .next = kOdd}));
}

TEST_F(ScrubProgressTest, EachShardGetsItsOwnFindingsBackAndErasesNoOthers) {
  const Difference difference{.offset = 7};
  Link(1).store({.damaged = {kEven}});
  Link(2).store({.differences = {{kOdd, difference}}});
  Restart();
  Link(kMainShard).store({});
  Restart();
  EXPECT_EQ(Link(1).stored.damaged, std::vector{kEven});
  EXPECT_TRUE(Link(1).stored.differences.empty());
  EXPECT_TRUE(Link(2).stored.damaged.empty());
  EXPECT_EQ(Link(2).stored.differences.at(kOdd), difference);
}

TEST_F(ScrubProgressTest, ARecordThatArrivesAfterAQuarantineIsNotStored) {
  Link(1).store({.damaged = {kEven}});
  may_store_ = false;
  Restart();
  EXPECT_TRUE(Link(1).stored.damaged.empty());
}

TEST_F(ScrubProgressTest, APassIsLoggedWhenEachShardHasFinishedOne) {
  for (const ShardId shard : {0, 1, 1}) Link(shard).on_pass_end({.replicas = 2, .bytes = 100});
  scheduler_.RunFor(1s);
  EXPECT_TRUE(log_.lines.empty());
  for (const ShardId shard : {2, 2}) Link(shard).on_pass_end({.replicas = 1, .bytes = 5});
  scheduler_.RunFor(1s);
  ASSERT_EQ(log_.lines.size(), 1U);
  EXPECT_TRUE(log_.lines[0].contains("read 5 replicas and 205 bytes")) << log_.lines[0];
}

TEST(ScrubCounters, TheBrokerIsAsFarAsItsSlowestShard) {
  ScrubCounters sum{.age_ms = 10, .passes = 3, .damaged_replicas = 1};
  sum.Add({.age_ms = 90, .passes = 2, .damaged_replicas = 2});
  EXPECT_EQ(sum.age_ms, 90);
  EXPECT_EQ(sum.passes, 2U);
  EXPECT_EQ(sum.damaged_replicas, 3U);
}

}  // namespace
}  // namespace kronika::broker::scrub_progress_test
