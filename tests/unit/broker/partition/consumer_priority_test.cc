// When producers yield to consumers that wait for the disk, and when they do not.
#include "broker/partition/waiting/consumer_priority.h"

#include <gtest/gtest.h>

#include "tests/unit/broker/partition/replica_world.h"

namespace kronika::broker::consumer_priority_test {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;
constexpr std::size_t kMiB = 1 << 20;

TEST(RecentRecords, AreThoseOfTheLastPeriodOrTwo) {
  RecentRecords recent;
  const Instant start;
  EXPECT_EQ(recent.OnRead(100, start), 100) << "a backlog of unknown age is old";
  EXPECT_EQ(recent.OnRead(200, start + seconds(10)), 100);
  EXPECT_EQ(recent.OnRead(300, start + seconds(19)), 100);
  EXPECT_EQ(recent.OnRead(400, start + seconds(20)), 200);
  EXPECT_EQ(recent.OnRead(500, start + seconds(49)), 400);
  EXPECT_EQ(recent.OnRead(600, start + seconds(79)), 600) << "nobody has read for a long time";
}

class Credit : public testing::Test {
 protected:
  // The MiB that are admitted now, up to 100.
  int Produce(GroupId partition = kGroup) {
    int admitted = 0;
    while (admitted < 100 && priority_.Admit(partition, kMiB)) ++admitted;
    return admitted;
  }

  SeededRng rng_{1};
  SimScheduler scheduler_{rng_};
  SimLoop loop_{scheduler_};
  ConsumerPriority priority_{loop_, NullLog()};
};

TEST_F(Credit, LimitsOnlyPartitionsThatAreBehindAndOnlyDuringARead) {
  auto read = priority_.BeginRead(kGroup);
  EXPECT_EQ(Produce(), 4);
  EXPECT_EQ(Produce(GroupId{2}), 100);
  read.reset();
  EXPECT_EQ(Produce(), 100) << "the consumer is busy with its records";
  read = priority_.BeginRead(GroupId{2});
  EXPECT_EQ(Produce(), 0) << "its fetch waits at another partition";
  scheduler_.RunFor(ConsumerPriority::kBehindFor);
  EXPECT_EQ(Produce(), 100);
}

TEST_F(Credit, AlsoLimitsForAsLongAsTheReadsTook) {
  for (const Duration took : {Duration(milliseconds(100)), Duration(seconds(5))}) {
    auto read = priority_.BeginRead(kGroup);
    scheduler_.RunFor(took);
    priority_.OnDelivered(0);
    read.reset();
    scheduler_.RunFor(std::min(took, ConsumerPriority::kGapMax) - milliseconds(1));
    EXPECT_LE(Produce(), 4) << "the consumer's next fetch is on its way";
    scheduler_.RunFor(milliseconds(1));
    EXPECT_EQ(Produce(), 100);
  }
}

TEST_F(Credit, LetsEachOfSeveralReadersGainOnTheProducers) {
  std::vector reads = {priority_.BeginRead(kGroup)};
  Produce();
  priority_.OnDelivered(6 * kMiB);
  EXPECT_EQ(Produce(), 3);
  reads.push_back(priority_.BeginRead(kGroup));
  priority_.OnDelivered(6 * kMiB);
  EXPECT_EQ(Produce(), 2);
  while (reads.size() < 50) reads.push_back(priority_.BeginRead(kGroup));
  priority_.OnDelivered(15 * kMiB);
  EXPECT_EQ(Produce(), 3);
}

TEST_F(Credit, GrowsWhileAReadHangsAndIsOfferedInOrder) {
  const auto read = priority_.BeginRead(kGroup);
  Produce();
  std::vector<int> resumed;
  for (int i = 0; i < 3; ++i) {
    priority_.Wait([&, i] {
      if (priority_.Admit(kGroup, 2 * kMiB)) resumed.push_back(i);
    });
  }
  scheduler_.RunFor(milliseconds(700));
  EXPECT_EQ(resumed, (std::vector{0, 1}));
  priority_.OnDelivered(8 * kMiB);
  EXPECT_EQ(Produce(), 0) << "nobody overtakes";
  scheduler_.RunFor(milliseconds(10));
  EXPECT_EQ(resumed, (std::vector{0, 1, 2}));
}

// A leader whose first records have left the cache.
class ConsumerOnDisk : public ReplicaTest {
 protected:
  void SetUp() override {
    Lead(1);
    Commit(1);
    partition_->Read({.offset = 1}, [](const ReadResult&) {});  // a consumer is at the end
    Commit(4);
    committed_ = group_->status().last;
  }
  // The credit admits five of these batches at once, and then four a second.
  void Produce(int count, std::int32_t timeout_ms = 30'000) {
    const std::string value(1'000'000, 'v');
    for (int i = 0; i < count; ++i) {
      wal::RecordBuilder builder({.codec = wal::Codec::kNone});
      builder.Add({.value = value});
      partition_->Append({.batch = builder.Build(),
                          .produce_version = 9,
                          .timeout_ms = timeout_ms,
                          .connection = 1},
                         [](const AppendResult&) {});
    }
    Run();
  }
  void Commit(int count) {
    Produce(count);
    Acknowledge(kSecond, group_->status().last.value);
    scheduler_.RunFor(milliseconds(500));
  }
  void Fetch(std::int64_t offset) {
    partition_->Read({.offset = offset, .bytes_max = kMiB, .first_batch_whole = true},
                     [](const ReadResult& read) { EXPECT_FALSE(read.records.empty()); });
  }
  void FetchAndHang(std::int64_t offset) {
    disk_.SetDelays(std::chrono::hours(1000), {});
    Fetch(offset);
    Run();
    disk_.SetDelays(std::chrono::microseconds(200), {});
  }
  std::uint64_t proposed() const { return group_->status().last.value - committed_.value; }

  Index committed_;
};

TEST_F(ConsumerOnDisk, SlowsProducersWhileItWaitsForRecentRecords) {
  FetchAndHang(1);
  Produce(8);
  EXPECT_EQ(proposed(), 5U);
  scheduler_.RunFor(seconds(1));
  EXPECT_EQ(proposed(), 8U);
}

TEST_F(ConsumerOnDisk, ThatReadsOldRecordsSlowsNobody) {
  FetchAndHang(0);
  Produce(8);
  EXPECT_EQ(proposed(), 8U);
}

TEST_F(ConsumerOnDisk, IsNotOneWhoseNextBatchIsInMemoryAndExceedsItsLimit) {
  wal::RecordBuilder builder({.codec = wal::Codec::kNone});
  builder.Add({.value = "small"});
  partition_->Append({.batch = builder.Build(), .produce_version = 9}, [](const AppendResult&) {});
  Run();
  Acknowledge(kSecond, group_->status().last.value);
  Run();
  ReadResult read;
  partition_->Read({.offset = 5, .bytes_max = 1, .first_batch_whole = false, .may_wait = false},
                   [&](ReadResult result) { read = std::move(result); });
  EXPECT_EQ(read.high_watermark, 6);
  EXPECT_TRUE(read.records.empty());
  EXPECT_FALSE(read.would_wait);
}

TEST_F(ConsumerOnDisk, ReleasesProducersWhenItHasItsRecords) {
  Fetch(1);
  Produce(20);
  EXPECT_EQ(proposed(), 20U);
}

TEST_F(ConsumerOnDisk, EarnsProducersAPartOfWhatItReads) {
  FetchAndHang(1);
  Produce(20);
  for (int i = 0; i < 9; ++i) {
    Fetch(1);
    scheduler_.RunFor(milliseconds(5));
  }
  EXPECT_EQ(proposed(), 8U);
}

TEST_F(ConsumerOnDisk, DelaysNoBatchUntilItsTimeout) {
  FetchAndHang(1);
  Produce(20, 2000);
  EXPECT_EQ(proposed(), 5U);
  scheduler_.RunFor(seconds(1));
  EXPECT_EQ(proposed(), 20U);
}

TEST_F(ConsumerOnDisk, LetsNoBatchExpireBehindOnesWithALongerTimeout) {
  FetchAndHang(1);
  Produce(19);
  Produce(1, 2000);
  EXPECT_EQ(proposed(), 5U);
  scheduler_.RunFor(seconds(1));
  EXPECT_EQ(proposed(), 20U);
}

}  // namespace
}  // namespace kronika::broker::consumer_priority_test
