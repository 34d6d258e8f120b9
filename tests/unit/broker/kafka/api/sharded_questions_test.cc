// Questions about replicas, and transaction markers, on a broker with four further shards whose
// mailboxes take time.
#include <gtest/gtest.h>

#include <optional>
#include <vector>

#include "broker/coordinator/transaction/transaction_parts.h"
#include "broker/handlers/catch_up_wait.h"
#include "broker/leadership/watermarks.h"
#include "proto/kafka/delete_records.h"
#include "proto/kafka/describe_log_dirs.h"
#include "proto/kafka/describe_producers.h"
#include "proto/kafka/list_offsets.h"
#include "tests/unit/broker/kafka/api/fake_cluster.h"

namespace kronika::broker::sharded_questions_test {
namespace {

using namespace std::chrono_literals;

constexpr std::int32_t kPartitions = 8;  // two in each shard
constexpr BrokerId kSelf{1};

class ShardedQuestionsTest : public testing::Test {
 protected:
  FakePartition& At(std::int32_t number) { return cluster_.At(topic_, number); }

  FakeCluster cluster_{{.further_shards = 4}};
  const Uuid topic_ = cluster_.AddTopic("t", kPartitions);
};

TEST_F(ShardedQuestionsTest, ALatePartitionTimesOutAloneAndTheAnswersKeepTheirPlaces) {
  kafka::ListOffsetsRequest request{.topics = {{.name = "t"}}, .timeout_ms = 100};
  for (std::int32_t number = 0; number <= kPartitions; ++number)
    request.topics[0].partitions.push_back({.partition_index = number, .timestamp = -1});
  for (std::int32_t number = 0; number < kPartitions; ++number) At(number).answer.offset = number;
  At(1).hold_queries = true;
  cluster_.replicas.erase({topic_, 2});
  const std::map<std::int32_t, KafkaError> errors{
      {1, KafkaError::kRequestTimedOut},
      {2, KafkaError::kNotLeaderOrFollower},
      {kPartitions, KafkaError::kUnknownTopicOrPartition}};
  const auto response = cluster_.Call(request, 10);
  ASSERT_EQ(response.topics.at(0).partitions.size(), kPartitions + 1U);
  for (const auto& each : response.topics[0].partitions) {
    const bool fails = errors.contains(each.partition_index);
    EXPECT_EQ(each.error_code, fails ? errors.at(each.partition_index) : KafkaError::kNone);
    EXPECT_EQ(each.offset, fails ? -1 : each.partition_index);
  }
  At(1).held_queries.front()({.offset = 1});
  cluster_.scheduler.RunFor(1s);
}

TEST_F(ShardedQuestionsTest, WhatAReplicaAnswersAtOnceMeetsATimeLimitOfZero) {
  At(0).status.leads = false;
  const kafka::DeleteRecordsRequest request{
      .topics = {{.name = "t", .partitions = {{.partition_index = 0}}}}, .timeout_ms = 0};
  EXPECT_EQ(cluster_.Call(request, 2).topics.at(0).partitions.at(0).error_code,
            KafkaError::kNotLeaderOrFollower);
}

TEST_F(ShardedQuestionsTest, TheReplicasOfAllShardsAreInOneLogDir) {
  for (std::int32_t number = 0; number < kPartitions; ++number)
    At(number).Commit(Slice::CopyOf(std::string(10 + number, 'v')));
  cluster_.replicas.erase({topic_, 3});
  kafka::DescribeLogDirsRequest request;
  request.topics.reset();
  const auto response = cluster_.Call(request, 4);
  EXPECT_EQ(response.results.at(0).error_code, KafkaError::kNone);
  std::vector<std::int32_t> listed;
  for (const auto& each : response.results[0].topics.at(0).partitions) {
    listed.push_back(each.partition_index);
    EXPECT_EQ(each.partition_size, 10 + each.partition_index);
  }
  EXPECT_EQ(listed, (std::vector{0, 1, 2, 4, 5, 6, 7}));
}

TEST_F(ShardedQuestionsTest, TheLimitOfProducersHoldsForAllShardsTogether) {
  At(0).producers.resize(250'000);
  At(1).producers.resize(250'000);
  At(2).producers.resize(1);
  const kafka::DescribeProducersRequest request{
      .topics = {{.name = "t", .partition_indexes = {0, 1, 2}}}};
  const auto response = cluster_.Call(request, 0);
  const auto& partitions = response.topics.at(0).partitions;
  EXPECT_EQ(partitions.at(1).active_producers.size(), 250'000U);
  EXPECT_EQ(partitions.at(2).error_code, KafkaError::kInvalidRequest);
}

TEST_F(ShardedQuestionsTest, AMarkerIsRefusedIfTheEpochChangesWhileItIsInTheMailbox) {
  const Uuid offsets = cluster_.AddOffsetsTopic(1);
  const MarkersPayload payload{.number = 1,
                               .marker = {.producer_id = 7, .producer_epoch = 0},
                               .targets = {{{topic_, 0}, 5}, {{topic_, 1}, 5}, {{offsets, 0}, 5}}};
  std::vector<KafkaError> errors;
  rpc::WriteMarkers::Send(cluster_.transaction_parts->calls, kSelf, payload, 1s,
                          [&](const Result<Slice>& answer) {
                            errors = DecodeErrors(answer, 3, KafkaError::kBrokerNotAvailable);
                          });
  ASSERT_TRUE(cluster_.scheduler.RunUntilTrue(
      [&] { return !cluster_.At(offsets, 0).markers.empty(); }, 1s));
  ++At(0).status.leader_epoch;
  cluster_.scheduler.RunFor(100ms);
  EXPECT_EQ(errors,
            (std::vector{KafkaError::kNotLeaderOrFollower, KafkaError::kNone, KafkaError::kNone}));
  EXPECT_TRUE(At(0).markers.empty());
}

TEST_F(ShardedQuestionsTest, HighWatermarksComeFromEachShard) {
  std::vector<PartitionId> wanted;
  for (std::int32_t number = 0; number < kPartitions; ++number) {
    wanted.push_back({topic_, number});
    At(number).batches.resize(static_cast<std::size_t>(number));
  }
  Watermarks watermarks({cluster_.loop, cluster_.peers, kSelf, cluster_,
                         cluster_.shards.partitions(),
                         [&](const PartitionId&, std::size_t) { return wanted; }});
  watermarks.Start();
  cluster_.scheduler.RunFor(Watermarks::kEvery + 1s);
  for (const PartitionId& each : wanted) {
    ASSERT_NE(watermarks.Find(each), nullptr);
    EXPECT_EQ(watermarks.Find(each)->high_watermark, each.number);
  }
}

TEST_F(ShardedQuestionsTest, TheBrokerHasCaughtUpOnlyWhenEachShardSaysSo) {
  At(5).status.leads = false;
  const CatchUpWait wait({cluster_.loop, cluster_.peers, cluster_, cluster_.shards.partitions(),
                          kSelf, [this] { return cluster_.image; }});
  cluster_.scheduler.RunFor(1s);
  EXPECT_EQ(wait.awaited(), "replicas that have not caught up since the start: 1");
  At(5).status.leads = true;
  cluster_.scheduler.RunFor(1s);
  EXPECT_EQ(wait.awaited(), "");
}

}  // namespace
}  // namespace kronika::broker::sharded_questions_test
