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

}  // namespace
}  // namespace kronika::broker
