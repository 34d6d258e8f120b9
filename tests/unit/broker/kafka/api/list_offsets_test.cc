// ListOffsets: special timestamps by version, errors by version, and who answers. And
// OffsetForLeaderEpoch, which is asked and answered alike.
#include "proto/kafka/list_offsets.h"

#include <gtest/gtest.h>

#include "proto/kafka/offset_for_leader_epoch.h"
#include "tests/unit/broker/kafka/api/fake_cluster.h"

namespace kronika::broker::list_offsets_test {
namespace {

using kafka::ListOffsetsRequest;
using Kind = OffsetQuery::Kind;

class ListOffsetsTest : public testing::Test {
 protected:
  void SetUp() override { topic = cluster.AddTopic("t", 2); }
  static ListOffsetsRequest MakeRequest(std::vector<std::int64_t> timestamps,
                                        std::string_view name = "t") {
    ListOffsetsRequest out;
    out.topics.emplace_back().name = name;
    for (std::size_t i = 0; i < timestamps.size(); ++i) {
      auto& partition = out.topics[0].partitions.emplace_back();
      partition.partition_index = static_cast<std::int32_t>(i);
      partition.timestamp = timestamps[i];
    }
    out.timeout_ms = 1000;
    return out;
  }
  kafka::ListOffsetsResponse::Partition One(std::int64_t timestamp, std::int16_t version) {
    return cluster.Call(MakeRequest({timestamp}), version).topics.at(0).partitions.at(0);
  }
  FakeCluster cluster;
  Uuid topic;
};

TEST_F(ListOffsetsTest, AsksThePartition) {
  auto& partition = cluster.At(topic, 0);
  for (std::int16_t version = 1; version <= 10; ++version) {
    const auto found = One(-1, version);
    EXPECT_EQ(found.error_code, KafkaError::kNone) << version;
    EXPECT_EQ(found.offset, 7);
    EXPECT_EQ(found.leader_epoch, version >= 4 ? 5 : -1);
    EXPECT_EQ(partition.queries.back().kind, Kind::kLatest);
  }
  One(-2, 1);
  EXPECT_EQ(partition.queries.back().kind, Kind::kEarliest);
  One(1234, 1);
  EXPECT_EQ(partition.queries.back().kind, Kind::kTimestamp);
  EXPECT_EQ(partition.queries.back().timestamp_ms, 1234);
}

TEST_F(ListOffsetsTest, SpecialTimestampsNeedTheirVersion) {
  auto& partition = cluster.At(topic, 0);
  EXPECT_EQ(One(-3, 6).error_code, KafkaError::kUnsupportedVersion);
  EXPECT_EQ(One(-3, 7).error_code, KafkaError::kNone);
  EXPECT_EQ(partition.queries.back().kind, Kind::kMaxTimestamp);
  EXPECT_EQ(One(-4, 7).error_code, KafkaError::kUnsupportedVersion);
  EXPECT_EQ(One(-4, 8).error_code, KafkaError::kNone);
  EXPECT_EQ(partition.queries.back().kind, Kind::kEarliestLocal);
  EXPECT_EQ(One(-5, 8).error_code, KafkaError::kUnsupportedVersion);
  EXPECT_EQ(One(-5, 9).error_code, KafkaError::kNone);
  EXPECT_EQ(partition.queries.back().kind, Kind::kLatestTiered);
  EXPECT_EQ(One(-6, 10).error_code, KafkaError::kUnsupportedVersion);
  EXPECT_EQ(One(-6, 11).error_code, KafkaError::kNone);
  EXPECT_EQ(partition.queries.back().kind, Kind::kEarliestPendingUpload);
  EXPECT_EQ(One(-99, 10).error_code, KafkaError::kUnsupportedVersion);
}

TEST_F(ListOffsetsTest, NotAvailableHasAnOlderName) {
  cluster.At(topic, 0).answer = {.error = KafkaError::kOffsetNotAvailable};
  EXPECT_EQ(One(-1, 4).error_code, KafkaError::kLeaderNotAvailable);
  EXPECT_EQ(One(-1, 5).error_code, KafkaError::kOffsetNotAvailable);
}

TEST_F(ListOffsetsTest, OnlyTheLeaderAnswers) {
  cluster.At(topic, 0).status.leads = false;
  cluster.replicas.erase({topic, 1});
  const auto response = cluster.Call(MakeRequest({-1, -1, -1}), 6);
  EXPECT_EQ(response.topics[0].partitions[0].error_code, KafkaError::kNotLeaderOrFollower);
  EXPECT_EQ(response.topics[0].partitions[1].error_code, KafkaError::kNotLeaderOrFollower);
  EXPECT_EQ(response.topics[0].partitions[2].error_code, KafkaError::kUnknownTopicOrPartition);
  EXPECT_EQ(cluster.Call(MakeRequest({-1}, "nope"), 6).topics[0].partitions[0].error_code,
            KafkaError::kUnknownTopicOrPartition);
}

TEST_F(ListOffsetsTest, ChecksTheLeaderEpochFromVersion4On) {
  auto request = MakeRequest({-1});
  request.topics[0].partitions[0].current_leader_epoch = 4;
  EXPECT_EQ(cluster.Call(request, 4).topics[0].partitions[0].error_code,
            KafkaError::kFencedLeaderEpoch);
  EXPECT_EQ(cluster.Call(request, 3).topics[0].partitions[0].error_code, KafkaError::kNone);
}

TEST_F(ListOffsetsTest, TheEpochOfADeletedTopicOfTheSameNameIsAnswered) {
  cluster.ApplyRecord(metadata::TopicDeleted{.topic = topic, .epoch_floor = Term{21}});
  cluster.At(cluster.AddTopic("t", 2), 0).status.leader_epoch = 23;
  const auto error_with = [&](std::int32_t epoch) {
    auto request = MakeRequest({-1});
    request.topics[0].partitions[0].current_leader_epoch = epoch;
    return cluster.Call(request, 4).topics[0].partitions[0].error_code;
  };
  EXPECT_EQ(error_with(5), KafkaError::kNone);
  EXPECT_EQ(error_with(22), KafkaError::kFencedLeaderEpoch);
}

TEST_F(ListOffsetsTest, APartitionAskedForTwiceIsRefused) {
  auto request = MakeRequest({-1, -1, -1});
  request.topics[0].partitions[1].partition_index = 0;
  request.topics[0].partitions[2].partition_index = 1;
  const auto parts = cluster.Call(request, 5).topics[0].partitions;
  EXPECT_EQ(parts[0].error_code, KafkaError::kInvalidRequest);
  EXPECT_EQ(parts[1].error_code, KafkaError::kInvalidRequest);
  EXPECT_EQ(parts[2].error_code, KafkaError::kNone);
}

// Kafka-python 3 sends no limit, which is 0; a quorum needs a moment to confirm the end.
TEST_F(ListOffsetsTest, NoTimeLimitIsTheBrokersOwn) {
  cluster.At(topic, 0).hold_queries = true;
  auto request = MakeRequest({-1});
  for (const std::int32_t limit_ms : {0, 1000}) {
    request.timeout_ms = limit_ms;
    const auto position = cluster.Send(request, 10);
    cluster.scheduler.RunFor(std::chrono::seconds(2));
    EXPECT_EQ(cluster.outcomes[position].has_value(), limit_ms > 0);
    if (limit_ms == 0) cluster.At(topic, 0).held_queries.front()({.offset = 7});
    cluster.scheduler.RunFor(std::chrono::milliseconds(1));
    const auto answer = cluster.Answer<ListOffsetsRequest>(position, 10);
    EXPECT_EQ(answer.topics[0].partitions[0].error_code,
              limit_ms > 0 ? KafkaError::kRequestTimedOut : KafkaError::kNone);
  }
}

TEST_F(ListOffsetsTest, TheEndOfAnEpochIsTheLeadersToTell) {
  kafka::OffsetForLeaderEpochRequest request;
  request.topics.emplace_back().topic = "t";
  for (const std::int32_t partition : {0, 1, 9}) {
    auto& asked = request.topics[0].partitions.emplace_back();
    asked.partition = partition;
    asked.leader_epoch = 3;
  }
  cluster.At(topic, 1).status.leads = false;
  cluster.At(topic, 0).answer = {.offset = 12, .leader_epoch = 2};
  for (std::int16_t version = 2; version <= 4; ++version) {
    const auto parts = cluster.Call(request, version).topics.at(0).partitions;
    EXPECT_EQ(parts[0].leader_epoch, 2);
    EXPECT_EQ(parts[0].end_offset, 12);
    EXPECT_EQ(cluster.At(topic, 0).queries.back().leader_epoch, 3);
    EXPECT_EQ(parts[1].error_code, KafkaError::kNotLeaderOrFollower);
    EXPECT_EQ(parts[2].error_code, KafkaError::kUnknownTopicOrPartition);
  }
  request.topics[0].partitions[0].current_leader_epoch = 6;
  EXPECT_EQ(cluster.Call(request, 4).topics[0].partitions[0].error_code,
            KafkaError::kUnknownLeaderEpoch);
}

}  // namespace
}  // namespace kronika::broker::list_offsets_test
