// Produce and Fetch on a broker with four further shards, whose mailboxes take time.
#include <gtest/gtest.h>

#include <algorithm>
#include <set>

#include "proto/kafka/fetch.h"
#include "proto/kafka/produce.h"
#include "tests/unit/broker/kafka/api/fake_cluster.h"

namespace kronika::broker::sharded_records_test {
namespace {

using kafka::FetchRequest;
using kafka::ProduceRequest;
using std::chrono::milliseconds;

constexpr std::int16_t kVersion = 12;

class ShardedRecordsTest : public testing::Test {
 protected:
  static Slice BatchOf(std::int32_t sequence) {
    Slice out = Slice::Allocate(wal::kBatchHeaderBytes);
    wal::StoreBatchHeader(out.mutable_bytes(), {.total_bytes = wal::kBatchHeaderBytes,
                                                .producer_id = 7,
                                                .producer_epoch = 0,
                                                .base_sequence = sequence,
                                                .record_count = 1});
    return out;
  }
  static ProduceRequest ProduceTo(std::string_view name, std::int32_t partitions,
                                  std::int32_t sequence = 0) {
    ProduceRequest out{.acks = -1, .timeout_ms = 1000, .topic_data = {{.name = name}}};
    for (std::int32_t number = 0; number < partitions; ++number)
      out.topic_data[0].partition_data.push_back({.index = number, .records = BatchOf(sequence)});
    return out;
  }
  static FetchRequest FetchFrom(std::int32_t partitions, std::int32_t partition_bytes = 1 << 20) {
    FetchRequest out{.max_wait_ms = 10'000, .min_bytes = 1, .topics = {{.topic = "t"}}};
    for (std::int32_t number = 0; number < partitions; ++number) {
      out.topics[0].partitions.push_back(
          {.partition = number, .partition_max_bytes = partition_bytes});
    }
    return out;
  }
  static std::vector<std::size_t> SizesOf(const kafka::FetchResponse& response) {
    std::vector<std::size_t> out;
    for (const auto& part : response.responses.at(0).partitions)
      out.push_back(part.records ? TotalSize(*part.records) : 0);
    return out;
  }
  void Commit(std::int32_t partition, std::size_t bytes = 100) {
    cluster_.At(topic_, partition).Commit(Slice::CopyOf(std::string(bytes, 'v')));
  }
  void Settle() { cluster_.scheduler.RunFor(2 * FakeShards::kRoundTripMax); }

  FakeCluster cluster_{{.further_shards = 4}};
  const Uuid topic_ = cluster_.AddTopic("t", 1000);
};

TEST_F(ShardedRecordsTest, OnlyInternalTopicsLieInTheMainShard) {
  std::map<ShardId, int> counts;
  for (std::int32_t number = 0; number < 1000; ++number)
    ++counts[cluster_.shards.map().Of(PartitionId{topic_, number})];
  EXPECT_EQ(counts.size(), 4U);
  EXPECT_FALSE(counts.contains(kMainShard));
  for (const auto& [shard, count] : counts) EXPECT_NEAR(count, 250, 2);
  const Uuid offsets = cluster_.AddOffsetsTopic(2);
  EXPECT_EQ(cluster_.shards.map().Of(PartitionId{offsets, 1}), kMainShard);
  EXPECT_EQ(cluster_.shards.map().Of(cluster_.image->FindTopic(offsets)->partitions[1]->group),
            kMainShard);
}

TEST_F(ShardedRecordsTest, PipelinedRequestsReachEachPartitionInOrder) {
  for (std::int32_t sequence = 0; sequence < 5; ++sequence) {
    cluster_.Send(ProduceTo("t", 8, sequence), kVersion);
    cluster_.scheduler.RunFor(FakeShards::kRoundTripMax / 5);
  }
  Settle();
  for (std::size_t sent = 0; sent < 5; ++sent) {
    const auto response = cluster_.Answer<ProduceRequest>(sent, kVersion);
    for (const auto& part : response.responses.at(0).partition_responses)
      EXPECT_EQ(part.base_offset, sent) << part.index;
  }
}

TEST_F(ShardedRecordsTest, ALatePartitionTimesOutAlone) {
  cluster_.At(topic_, 1).hold_appends = true;
  const auto response = cluster_.Call(ProduceTo("t", 8), kVersion);
  for (const auto& part : response.responses.at(0).partition_responses) {
    EXPECT_EQ(part.error_code, part.index == 1 ? KafkaError::kRequestTimedOut : KafkaError::kNone);
  }
}

TEST_F(ShardedRecordsTest, TheShardOfANewTopicKnowsWhatWasRefusedBeforeItExisted) {
  cluster_.Send(ProduceTo("new", 4, 0), kVersion);
  const Uuid id = cluster_.AddTopic("new", 4);
  for (std::int32_t number = 0; number < 4; ++number) cluster_.At(id, number).hold_appends = true;
  cluster_.Send(ProduceTo("new", 4, 1), kVersion);
  Settle();
  for (std::int32_t number = 0; number < 4; ++number)
    EXPECT_TRUE(cluster_.At(id, number).appended.at(0).follows_refusal()) << number;
}

TEST_F(ShardedRecordsTest, AFetchFromMemoryTakesOneRoundTripForAnyNumberOfPartitions) {
  for (const std::int32_t partitions : {100, 1000}) {
    for (std::int32_t number = 0; number < partitions; ++number) Commit(number);
    Settle();
    const Instant began = cluster_.loop.Now();
    const auto sizes = SizesOf(cluster_.Call(FetchFrom(partitions), kVersion));
    EXPECT_EQ(std::ranges::count(sizes, 0U), 0);
    EXPECT_EQ(cluster_.loop.Now() - began, FakeShards::kRoundTripMax);
  }
}

TEST_F(ShardedRecordsTest, OnlyOneBatchOfAllShardsExceedsTheLimits) {
  for (std::int32_t number = 1; number < 8; ++number) Commit(number);
  EXPECT_EQ(SizesOf(cluster_.Call(FetchFrom(8, 10), kVersion)),
            (std::vector<std::size_t>{0, 100, 0, 0, 0, 0, 0, 0}));
}

TEST_F(ShardedRecordsTest, TheLimitOfAFetchHoldsInSum) {
  for (std::int32_t number = 0; number < 8; ++number) Commit(number);
  FetchRequest request = FetchFrom(8);
  request.max_bytes = 350;
  EXPECT_EQ(SizesOf(cluster_.Call(request, kVersion)),
            (std::vector<std::size_t>{100, 100, 100, 0, 0, 0, 0, 0}));
}

TEST_F(ShardedRecordsTest, RecordsBeyondTheLimitAreNotChargedWhileTheAnswerIsSent) {
  for (std::int32_t number = 0; number < 8; ++number) Commit(number);
  FetchRequest request = FetchFrom(8);
  request.max_bytes = 350;
  cluster_.Send(request, kVersion);
  Settle();
  EXPECT_EQ(cluster_.dispatcher->fetch_memory().bytes, 300U);
}

TEST_F(ShardedRecordsTest, AnAppendAtAnyMomentOfTheRoundTripWakesTheFetch) {
  for (int step = 0; step <= 20; ++step) {
    FetchRequest request = FetchFrom(4);
    request.session_epoch = step % 2 == 0 ? 0 : -1;
    request.topics[0].partitions[2].fetch_offset = step;
    const std::size_t sent = cluster_.Send(request, kVersion);
    cluster_.scheduler.RunFor(FakeShards::kRoundTripMax * step / 16);
    Commit(2);
    cluster_.scheduler.RunFor(milliseconds(5));
    ASSERT_TRUE(cluster_.outcomes[sent].has_value()) << step;
    EXPECT_EQ(SizesOf(cluster_.Answer<FetchRequest>(sent, kVersion))[2], 100U);
  }
}

TEST_F(ShardedRecordsTest, AFetchWaitsForItsMinimumBeyondTheEndOfAWatch) {
  constexpr int kAppends = 3 * ReplicaWatches::kUnreadNotificationsMax;
  FetchRequest request = FetchFrom(1);
  request.min_bytes = kAppends;
  const std::size_t sent = cluster_.Send(request, kVersion);
  for (int i = 0; i < kAppends; ++i) {
    ASSERT_FALSE(cluster_.outcomes[sent].has_value()) << i;
    Commit(0, 1);
    cluster_.scheduler.RunFor(milliseconds(2));
  }
  EXPECT_EQ(SizesOf(cluster_.Answer<FetchRequest>(sent, kVersion))[0], kAppends);
  EXPECT_LE(cluster_.At(topic_, 0).reads.size(), 5U);
}

TEST_F(ShardedRecordsTest, NothingIsKeptForReplicasThatAreGoneOrUnread) {
  Commit(0);
  cluster_.Call(FetchFrom(2), kVersion);
  EXPECT_EQ(cluster_.shards.wait_lists().size(), 2U);
  cluster_.replicas.erase({topic_, 1});
  for (int i = 0; i <= ReplicaWatches::kUnreadNotificationsMax; ++i) Commit(0, 1);
  Settle();
  EXPECT_EQ(cluster_.shards.wait_lists().size(), 0U);
  for (ShardId shard = 0; shard < 5; ++shard)
    EXPECT_EQ(cluster_.shards.At(shard).watches.size(), 0U);
}

}  // namespace
}  // namespace kronika::broker::sharded_records_test
