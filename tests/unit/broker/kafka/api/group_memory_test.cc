// The bound on the memory of groups.
#include <gtest/gtest.h>

#include "metadata/image/format_version.h"
#include "proto/kafka/consumer_group_heartbeat.h"
#include "proto/kafka/delete_groups.h"
#include "proto/kafka/join_group.h"
#include "proto/kafka/offset_commit.h"
#include "proto/kafka/streams_group_heartbeat.h"
#include "tests/unit/broker/kafka/api/fake_cluster.h"

namespace kronika::broker {
namespace {

class GroupMemoryTest : public testing::Test {
 protected:
  static constexpr std::size_t kLimit = 10'000;

  void SetUp() override {
    cluster.SetMetadataVersion(metadata::kFormatVersion);
    cluster.AddOffsetsTopic(3);
    cluster.AddTopic("t", 200);
  }
  KafkaError Commit(std::string_view group, std::int32_t partition,
                    std::optional<std::int32_t> another = std::nullopt) {
    kafka::OffsetCommitRequest request;
    request.group_id = group;
    auto& topic = request.topics.emplace_back();
    topic.name = "t";
    topic.partitions.emplace_back().partition_index = partition;
    if (another) topic.partitions.emplace_back().partition_index = *another;
    return cluster.Call(request, 8).topics.at(0).partitions.at(0).error_code;
  }
  // Returns the first partition that group "old" has no offset for.
  std::int32_t FillTo(std::size_t bytes, std::int32_t partition = 0) {
    for (; Used() < bytes && partition < 200; ++partition)
      EXPECT_EQ(Commit("old", partition), KafkaError::kNone);
    return partition;
  }
  static kafka::JoinGroupRequest ClassicJoin(std::string_view group, std::string_view instance) {
    kafka::JoinGroupRequest request;
    request.group_id = group;
    if (!instance.empty()) request.group_instance_id = instance;
    request.session_timeout_ms = request.rebalance_timeout_ms = 10'000;
    request.protocol_type = "consumer";
    request.protocols.push_back({"range", Slice::CopyOf("hello")});
    return request;
  }
  KafkaError JoinClassic(std::string_view group, std::string_view instance = {}) {
    return cluster.Call(ClassicJoin(group, instance), 5).error_code;
  }
  KafkaError JoinConsumer(std::string_view group, std::string_view member,
                          std::string_view instance = {}, std::int32_t epoch = kJoinEpoch) {
    kafka::ConsumerGroupHeartbeatRequest request;
    request.group_id = group;
    request.member_id = member;
    request.member_epoch = epoch;
    if (!instance.empty()) request.instance_id = instance;
    request.rebalance_timeout_ms = 10'000;
    request.subscribed_topic_names.emplace().emplace_back("none");
    request.topic_partitions.emplace();
    return cluster.Call(request, 1).error_code;
  }
  KafkaError JoinStreams(std::string_view group) {
    kafka::StreamsGroupHeartbeatRequest request;
    request.group_id = group;
    request.member_id = "member";
    request.process_id = "process";
    request.rebalance_timeout_ms = 10'000;
    auto& subtopology = request.topology.emplace().subtopologies.emplace_back();
    subtopology.subtopology_id = "0";
    subtopology.source_topics.emplace_back("t");
    request.active_tasks.emplace();
    request.standby_tasks.emplace();
    request.warmup_tasks.emplace();
    return cluster.Call(request, 0).error_code;
  }
  std::size_t Used() const { return cluster.groups->MemoryBytes(); }

  FakeCluster cluster{{.group_memory_bytes = kLimit}};
};

TEST_F(GroupMemoryTest, AtTheLimitNewGroupsAreRefusedUntilOneIsDeleted) {
  const std::int32_t next = FillTo(kLimit);
  EXPECT_EQ(Commit("new", 0), KafkaError::kInvalidCommitOffsetSize);
  EXPECT_EQ(JoinClassic("new"), KafkaError::kGroupMaxSizeReached);
  EXPECT_EQ(JoinConsumer("new", "a"), KafkaError::kGroupMaxSizeReached);
  EXPECT_EQ(JoinStreams("new"), KafkaError::kGroupMaxSizeReached);
  EXPECT_EQ(Commit("old", next), KafkaError::kNone);

  kafka::DeleteGroupsRequest deletion;
  deletion.groups_names.emplace_back("old");
  ASSERT_EQ(cluster.Call(deletion, 2).results.at(0).error_code, KafkaError::kNone);
  EXPECT_EQ(Used(), 0U);
  EXPECT_EQ(JoinStreams("new"), KafkaError::kNone);
  EXPECT_GT(Used(), 0U);
}

TEST_F(GroupMemoryTest, AtTwiceTheLimitGroupsKeepWhatTheyHave) {
  ASSERT_EQ(JoinConsumer("members", "a"), KafkaError::kNone);
  const std::int32_t next = FillTo(2 * kLimit);
  const std::size_t used = Used();
  EXPECT_EQ(Commit("old", next), KafkaError::kInvalidCommitOffsetSize);
  EXPECT_EQ(Commit("old", 0), KafkaError::kNone);
  EXPECT_EQ(Used(), used);
  EXPECT_EQ(Commit("old", next, 0), KafkaError::kNone) << "a consumer has got another partition";
  EXPECT_EQ(JoinClassic("old"), KafkaError::kMemberIdRequired) << "a consumer has restarted";
  for (int i = 1; i < 1000; ++i)
    ASSERT_EQ(JoinConsumer("members", std::to_string(i)), KafkaError::kNone);
  EXPECT_EQ(JoinConsumer("members", "b"), KafkaError::kGroupMaxSizeReached);
  EXPECT_EQ(JoinConsumer("members", "a"), KafkaError::kNone);
}

TEST_F(GroupMemoryTest, AStaticMemberReturnsToALargeConsumerGroup) {
  ASSERT_EQ(JoinConsumer("members", "before", "host"), KafkaError::kNone);
  for (int i = 1; i < 1000; ++i)
    ASSERT_EQ(JoinConsumer("members", std::to_string(i)), KafkaError::kNone);
  ASSERT_EQ(JoinConsumer("members", "before", "host", kStaticLeaveEpoch), KafkaError::kNone);
  EXPECT_EQ(JoinConsumer("members", "after", "host"), KafkaError::kNone);
  EXPECT_EQ(JoinConsumer("members", "new", "other host"), KafkaError::kGroupMaxSizeReached);
}

TEST_F(GroupMemoryTest, AStaticMemberReturnsToALargeClassicGroup) {
  for (int i = 1; i < 1000; ++i) cluster.Send(ClassicJoin("members", std::to_string(i)), 5);
  ASSERT_EQ(JoinClassic("members", "host"), KafkaError::kNone);
  EXPECT_EQ(JoinClassic("members"), KafkaError::kGroupMaxSizeReached);
  EXPECT_EQ(JoinClassic("members", "other host"), KafkaError::kGroupMaxSizeReached);
  kafka::JoinGroupRequest again = ClassicJoin("members", "host");
  again.session_timeout_ms *= 3;  // it has to outlast the others, which do not join again
  EXPECT_EQ(cluster.Call(again, 5).error_code, KafkaError::kNone);
}

}  // namespace
}  // namespace kronika::broker
