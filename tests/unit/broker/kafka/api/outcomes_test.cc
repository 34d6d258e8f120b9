// An answer tells what happened: also with a timeout of 0, or when something is named twice.
#include <gtest/gtest.h>

#include "metadata/image/format_version.h"
#include "proto/kafka/alter_partition_reassignments.h"
#include "proto/kafka/create_partitions.h"
#include "proto/kafka/delete_groups.h"
#include "proto/kafka/delete_records.h"
#include "proto/kafka/delete_topics.h"
#include "proto/kafka/incremental_alter_configs.h"
#include "proto/kafka/offset_commit.h"
#include "proto/kafka/produce.h"
#include "tests/unit/broker/kafka/api/fake_cluster.h"

namespace kronika::broker {
namespace {

class OutcomesTest : public testing::Test {
 protected:
  OutcomesTest() {
    cluster.SetMetadataVersion(metadata::kFormatVersion);
    cluster.AddOffsetsTopic(1);
    cluster.AddTopic("replicated", 2);
    Uuid id;
    id.bytes[1] = 1;
    cluster.ApplyRecord(metadata::TopicCreated{
        .name = "alone",
        .topic = id,
        .partitions = {{.group = cluster.image->next_group,
                        .replicas = {{.broker = BrokerId{1},
                                      .incarnation = metadata::kPlacedHere}}}},
        .configs = {}});
    cluster.replicas[{id, 0}] = std::make_unique<FakePartition>();
  }

  // The answer to a request about partition 0 of `topic`, whose write takes a second.
  template <class Request>
  typename Request::Response CallSlowly(const Request& request, std::int16_t version,
                                        std::string_view topic) {
    FakePartition& partition = cluster.At(cluster.image->FindTopic(topic)->id, 0);
    partition.hold_appends = true;
    const std::size_t sent = cluster.Send(request, version);
    cluster.scheduler.RunFor(std::chrono::seconds(1));
    std::exchange(partition.held, {}).at(0)({});
    return cluster.Answer<Request>(sent, version);
  }

  FakeCluster cluster;
};

TEST_F(OutcomesTest, TheTimeoutOfProduceIsAboutFollowers) {
  const auto error_of = [&](std::string_view topic, std::int16_t acks) {
    kafka::ProduceRequest request{.acks = acks, .timeout_ms = 0};
    request.topic_data.push_back(
        {.name = topic, .partition_data = {{.records = Slice::CopyOf("x")}}});
    return CallSlowly(request, 9, topic).responses.at(0).partition_responses.at(0).error_code;
  };
  EXPECT_EQ(error_of("alone", -1), KafkaError::kNone);
  EXPECT_EQ(error_of("replicated", 1), KafkaError::kNone);
  EXPECT_EQ(error_of("replicated", -1), KafkaError::kRequestTimedOut);
}

TEST_F(OutcomesTest, TheTimeoutOfDeleteRecordsIsAboutFollowers) {
  const auto error_of = [&](std::string_view topic) {
    kafka::DeleteRecordsRequest request;
    request.topics.push_back({.name = topic, .partitions = {{.offset = 2}}});
    return CallSlowly(request, 1, topic).topics.at(0).partitions.at(0).error_code;
  };
  EXPECT_EQ(error_of("alone"), KafkaError::kNone);
  EXPECT_EQ(error_of("replicated"), KafkaError::kRequestTimedOut);
}

TEST_F(OutcomesTest, ATopicTwiceInCreatePartitionsKeepsItsPartitions) {
  kafka::CreatePartitionsRequest request;
  request.topics = {{.name = "replicated", .count = 3},
                    {.name = "alone", .count = 2},
                    {.name = "replicated", .count = 5}};
  const auto results = cluster.Call(request, 1).results;
  ASSERT_EQ(results.size(), 3u);
  EXPECT_EQ(results[0].error_code, KafkaError::kInvalidRequest);
  EXPECT_EQ(results[1].error_code, KafkaError::kNone);
  EXPECT_EQ(results[2].error_code, KafkaError::kInvalidRequest);
  ASSERT_EQ(cluster.enlarged.at(0).topics.size(), 1u);
  EXPECT_EQ(cluster.enlarged[0].topics[0].name, "alone");
}

TEST_F(OutcomesTest, ATopicByNameAndByIdIsNotDeleted) {
  kafka::DeleteTopicsRequest request;
  request.topics = {{.name = "alone"}, {.topic_id = cluster.image->FindTopic("alone")->id}};
  const auto told = cluster.Call(request, 6).responses;
  EXPECT_EQ(told.at(0).error_code, KafkaError::kInvalidRequest);
  EXPECT_EQ(told.at(1).error_code, KafkaError::kInvalidRequest);
  EXPECT_TRUE(cluster.deleted.empty());
}

TEST_F(OutcomesTest, AResourceTwiceKeepsItsConfigs) {
  kafka::IncrementalAlterConfigsRequest request;
  for (const char* value : {"5", "no number"}) {
    request.resources.push_back({.resource_type = 2,
                                 .resource_name = "alone",
                                 .configs = {{.name = "retention.ms", .value = value}}});
  }
  const auto told = cluster.Call(request, 1).responses;
  EXPECT_EQ(told.at(0).error_code, KafkaError::kInvalidRequest);
  EXPECT_EQ(told.at(1).error_code, KafkaError::kInvalidRequest);
  EXPECT_EQ(cluster.image->FindTopic("alone")->Config("retention.ms"), nullptr);
}

TEST_F(OutcomesTest, OfAPartitionTwiceInDeleteRecordsTheLastOffsetCounts) {
  kafka::DeleteRecordsRequest request;
  request.topics.push_back({.name = "replicated", .partitions = {{.offset = 9}}});
  request.topics.push_back({.name = "replicated", .partitions = {{.offset = 7}, {.offset = 2}}});
  const auto topics = cluster.Call(request, 1).topics;
  EXPECT_TRUE(topics.at(0).partitions.empty());
  ASSERT_EQ(topics.at(1).partitions.size(), 1u);
  EXPECT_EQ(topics[1].partitions[0].low_watermark, 2);
}

TEST_F(OutcomesTest, OfAPartitionTwiceInAReassignmentTheLastTargetCounts) {
  using Brokers = std::vector<std::int32_t>;
  kafka::AlterPartitionReassignmentsRequest request;
  request.topics.push_back(
      {.name = "alone", .partitions = {{.replicas = Brokers{2}}, {.replicas = Brokers{3}}}});
  EXPECT_EQ(cluster.Call(request, 0).responses.at(0).partitions.size(), 1u);
  ASSERT_EQ(cluster.moved.at(0).moves.size(), 1u);
  EXPECT_EQ(cluster.moved[0].moves[0].replicas, std::vector{BrokerId{3}});
}

TEST_F(OutcomesTest, AGroupTwiceInDeleteGroupsIsToldAsDeleted) {
  kafka::OffsetCommitRequest commit{.group_id = "g"};
  commit.topics.push_back({.name = "alone", .partitions = {{.committed_offset = 1}}});
  ASSERT_EQ(cluster.Call(commit, 8).topics.at(0).partitions.at(0).error_code, KafkaError::kNone);
  const auto results =
      cluster.Call(kafka::DeleteGroupsRequest{.groups_names = {"g", "g"}}, 2).results;
  ASSERT_EQ(results.size(), 1u);
  EXPECT_EQ(results[0].error_code, KafkaError::kNone);
}

}  // namespace
}  // namespace kronika::broker
