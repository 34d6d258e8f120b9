// BatchChecker: what goes to workers, and the order of the verdicts.
#include "broker/partition/batch_checker.h"

#include <gtest/gtest.h>

#include <deque>
#include <string>

#include "base/fake/sim_loop.h"
#include "wal/record_builder.h"

namespace kronika::broker {
namespace {

// Jobs end when the test says so.
struct HeldWorkers final : Workers {
  HeldWorkers() : Workers(1000) {}
  void Run(Thunk work, Thunk done, Origin /*origin*/) override {
    jobs.emplace_back([work = std::move(work), done = std::move(done)]() mutable {
      work();
      done();
    });
  }
  std::deque<Thunk> jobs;
};

class BatchCheckerTest : public testing::Test {
 protected:
  static Slice BatchOf(std::size_t value_bytes) {
    wal::RecordBuilder builder({});
    const std::string value(value_bytes, 'v');
    builder.Add({.value = value});
    return builder.Build();
  }
  // As a leader does.
  void Produce(const std::string& name, Slice batch) {
    auto tell = [this, name](const BatchOrRefusal& verdict) { told += verdict ? name : "-"; };
    if (!checker.Wants(batch)) return tell(CheckProducedBatch(std::move(batch), {}));
    checker.Check(std::move(batch), {}, tell);
  }
  void EndTurn() { scheduler.RunFor(std::chrono::milliseconds(1)); }

  SeededRng rng{1};
  SimScheduler scheduler{rng};
  SimLoop loop{scheduler};
  HeldWorkers workers;
  BatchChecker checker{loop, &workers};
  std::string told;
};

TEST_F(BatchCheckerTest, ALittleIsCheckedAtOnceAndTheRestOfATurnIsOneJob) {
  for (const char* name : {"a", "b", "c", "d"}) Produce(name, BatchOf(400));
  EXPECT_EQ(told, "ab");
  EndTurn();
  ASSERT_EQ(workers.jobs.size(), 1U);
  workers.jobs[0]();
  Produce("e", BatchOf(400));
  EXPECT_EQ(told, "abcde");
}

TEST_F(BatchCheckerTest, VerdictsKeepTheOrderOfTheCalls) {
  Produce("a", BatchOf(5000));
  EndTurn();
  Produce("b", BatchOf(10));
  Slice damaged = BatchOf(10);
  damaged.mutable_bytes().back() ^= std::byte{1};
  Produce("c", damaged);
  EndTurn();
  ASSERT_EQ(workers.jobs.size(), 2U);
  workers.jobs[1]();
  EXPECT_EQ(told, "");
  workers.jobs[0]();
  EXPECT_EQ(told, "ab-");
}

TEST_F(BatchCheckerTest, ALargeTurnIsDealtOverSeveralJobs) {
  for (int i = 0; i < 5; ++i) Produce("a", BatchOf(40'000));
  EndTurn();
  EXPECT_EQ(workers.jobs.size(), 3U);
}

TEST_F(BatchCheckerTest, ABacklogStaysOutOfTheWorkersQueueAndIsBounded) {
  const Slice batch = BatchOf(1 << 19);
  for (int i = 0; i < 2000 && told.empty(); ++i) Produce("a", batch);
  EXPECT_EQ(told, "-");
  ASSERT_EQ(workers.jobs.size(), BatchChecker::kJobsAtOnce);
  workers.jobs[0]();
  EXPECT_EQ(workers.jobs.size(), BatchChecker::kJobsAtOnce + 1);
  Produce("b", batch);
  EXPECT_EQ(told, "-a") << "there is room for one again";
}

TEST_F(BatchCheckerTest, ABatchKeepsNoLargeBlock) {
  const Slice batch = BatchOf(100);
  const Slice request = Flatten({batch, Slice::Allocate(10'000)});
  const auto checked = CheckProducedBatch(request.Sub(0, batch.size()), {});
  EXPECT_EQ(checked.value().bytes.block_size(), batch.size());
}

class HeavyChecksTest : public BatchCheckerTest {
 protected:
  static Slice Heavy() {
    const std::string zeros(2 << 20, '\0');
    return wal::RecordBuilder({.codec = wal::Codec::kZstd}).Add({.value = zeros}).Build();
  }
  // As a leader does.
  void Send(const std::string& name, std::uint32_t partition, Slice batch) {
    auto produced = CheckProducedBatch(
        std::move(batch), {.decompression = {.light_only = true}, .zstd_allowed = true});
    if (!checker.NeedsHeavyCheck(GroupId{partition}, produced.value())) {
      told += name;
      return;
    }
    const AppendRequest request{.timeout_ms = 5000, .charge_work = [this](Duration) { ++charges; }};
    checker.CheckHeavy(GroupId{partition}, *std::move(produced), request,
                       [this, name](const BatchOrRefusal& verdict) {
                         EXPECT_TRUE(!verdict || !verdict->unchecked);
                         told += verdict ? name : "-";
                       });
  }
  int charges = 0;
};

TEST_F(HeavyChecksTest, OnlyItsOwnPartitionWaitsForAHeavyBatch) {
  Send("A", 1, Heavy());
  Send("B", 2, Heavy());
  Send("a", 1, BatchOf(10));
  Send("b", 2, BatchOf(10));
  Send("c", 3, BatchOf(10));
  EXPECT_EQ(told, "c");
  scheduler.RunFor(std::chrono::seconds(1));
  Send("d", 1, BatchOf(10));
  EXPECT_EQ(told, "cAaBbd");
  EXPECT_EQ(charges, 2);
}

TEST_F(HeavyChecksTest, TheQueueIsBounded) {
  Send("A", 1, Heavy());
  const Slice batch = BatchOf(1 << 19);
  for (int i = 0; i < 200 && told.empty(); ++i) Send("a", 1, batch);
  EXPECT_EQ(told, "-");
}

TEST_F(HeavyChecksTest, ABatchThatMissesItsTimeoutTakesThoseBehindItAlong) {
  const SharedUsage usage = SharedUsage::ForSeveralLoops();
  SharedLimit other_shard(loop, usage);
  other_shard.Take({.jobs = 1});
  wal::HeavyReads checks(loop, usage);
  const auto done = [this](const Status& checked) { told += checked ? "+" : "-"; };
  checks.Add({.partition = GroupId{1},
              .timeout = std::chrono::seconds(3),
              .work = [](const std::atomic<bool>&) { ADD_FAILURE() << "two checks at a time"; },
              .done = done});
  checks.Add({.partition = GroupId{1}, .done = done});
  scheduler.RunFor(std::chrono::seconds(2));
  EXPECT_EQ(told, "");
  scheduler.RunFor(std::chrono::seconds(2));
  EXPECT_EQ(told, "--");
  EXPECT_FALSE(checks.HoldsBatchesOf(GroupId{1}));
}

}  // namespace
}  // namespace kronika::broker
