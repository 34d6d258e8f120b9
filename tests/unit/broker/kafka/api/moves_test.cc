// AlterPartitionReassignments, ListPartitionReassignments, and what Metadata tells of a partition
// that moves.
#include <gtest/gtest.h>

#include "proto/kafka/alter_partition_reassignments.h"
#include "proto/kafka/list_partition_reassignments.h"
#include "proto/kafka/metadata.h"
#include "tests/unit/broker/kafka/api/fake_cluster.h"

namespace kronika::broker {
namespace {

TEST(AlterPartitionReassignments, TellsTheOutcomeOfEachPartition) {
  for (std::int16_t version = 0; version <= 1; ++version) {
    FakeCluster cluster;
    cluster.move_refusal = {metadata::RefusalCode::kNoReassignment, "nothing moves"};
    kafka::AlterPartitionReassignmentsRequest request;
    request.timeout_ms = 5000;
    request.allow_replication_factor_change = false;
    auto& topic = request.topics.emplace_back();
    topic.name = "t";
    topic.partitions = {{.partition_index = 4, .replicas = std::vector<std::int32_t>{2, 3}},
                        {.partition_index = 7, .replicas = std::nullopt}};
    const auto response = cluster.Call(request, version);
    ASSERT_EQ(cluster.moved.size(), 1u);
    const auto& call = cluster.moved[0];
    EXPECT_EQ(call.factor_may_change, version == 0) << "version 0 cannot forbid it";
    ASSERT_EQ(call.moves.size(), 2u);
    EXPECT_EQ(call.moves[0].partition, 4);
    EXPECT_EQ(call.moves[0].replicas, (std::vector<BrokerId>{{2}, {3}}));
    EXPECT_FALSE(call.moves[1].replicas);
    const auto& partitions = response.responses.at(0).partitions;
    ASSERT_EQ(partitions.size(), 2u);
    EXPECT_EQ(partitions[0].error_code, KafkaError::kNone);
    EXPECT_FALSE(partitions[0].error_message);
    EXPECT_EQ(partitions[1].partition_index, 7);
    EXPECT_EQ(partitions[1].error_code, KafkaError::kNoReassignmentInProgress);
    EXPECT_EQ(partitions[1].error_message, "nothing moves");
  }
}

class MovingTest : public testing::Test {
 protected:
  MovingTest() : still_(cluster_.AddTopic("still", 1)), moving_(cluster_.AddTopic("moving", 2)) {
    const auto& members = cluster_.image->FindTopic(moving_)->partitions[1]->members;
    cluster_.SetMetadataVersion(metadata::kFormatVersion);
    cluster_.ApplyRecord(metadata::MembershipWished{
        .group = {3}, .voters = {members.voters[2], members.voters[0]}, .learners = {}});
  }

  FakeCluster cluster_;
  Uuid still_, moving_;
};

TEST_F(MovingTest, OnlyWhatMovesIsListed) {
  kafka::ListPartitionReassignmentsRequest request;
  auto response = cluster_.Call(request, 0);
  ASSERT_EQ(response.topics.size(), 1u);
  EXPECT_EQ(response.topics[0].name, "moving");
  ASSERT_EQ(response.topics[0].partitions.size(), 1u);
  const auto& partition = response.topics[0].partitions[0];
  EXPECT_EQ(partition.partition_index, 1);
  EXPECT_EQ(partition.replicas, (std::vector<std::int32_t>{3, 1, 2}));
  EXPECT_TRUE(partition.adding_replicas.empty());
  EXPECT_EQ(partition.removing_replicas, (std::vector<std::int32_t>{2}));
  auto& asked = request.topics.emplace().emplace_back();
  asked.name = "moving";
  asked.partition_indexes = {0};
  EXPECT_TRUE(cluster_.Call(request, 0).topics.empty());
  request.topics->front().partition_indexes = {0, 1, 9};
  EXPECT_EQ(cluster_.Call(request, 0).topics.size(), 1u);
  request.topics->front().name = "gone";
  EXPECT_TRUE(cluster_.Call(request, 0).topics.empty());
}

TEST_F(MovingTest, TheBalancersMovesAreListedOnlyOnRequest) {
  const auto voters = cluster_.image->FindMembers({3})->wish->voters;
  cluster_.ApplyRecord(metadata::MembershipWished{
      .group = {3}, .voters = voters, .learners = {}, .reason = metadata::MoveReason::kBytes});
  kafka::ListPartitionReassignmentsRequest request;
  EXPECT_TRUE(cluster_.Call(request, 0).topics.empty());
  request.include_balancer = true;
  EXPECT_EQ(cluster_.Call(request, 0).topics.size(), 1u);
  kafka::MetadataRequest describe;
  describe.topics.emplace().emplace_back().name = "moving";
  EXPECT_EQ(cluster_.Call(describe, 9).topics.at(0).partitions.at(1).replica_nodes,
            (std::vector<std::int32_t>{1, 2, 3}));
}

TEST_F(MovingTest, MetadataNamesThoseThatLeaveBehindTheOthers) {
  kafka::MetadataRequest request;
  request.topics.emplace().emplace_back().name = "moving";
  const auto response = cluster_.Call(request, 9);
  const auto& partitions = response.topics.at(0).partitions;
  EXPECT_EQ(partitions.at(0).replica_nodes, (std::vector<std::int32_t>{1, 2, 3}));
  EXPECT_EQ(partitions.at(1).replica_nodes, (std::vector<std::int32_t>{3, 1, 2}));
}

}  // namespace
}  // namespace kronika::broker
