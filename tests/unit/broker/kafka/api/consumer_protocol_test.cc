// The requests of KIP-848 through the dispatcher: codes, versions and fields, and the offsets of
// such groups.
#include <gtest/gtest.h>

#include "proto/kafka/consumer_group_describe.h"
#include "proto/kafka/consumer_group_heartbeat.h"
#include "proto/kafka/delete_groups.h"
#include "proto/kafka/describe_groups.h"
#include "proto/kafka/list_groups.h"
#include "proto/kafka/offset_commit.h"
#include "proto/kafka/offset_delete.h"
#include "proto/kafka/offset_fetch.h"
#include "proto/kafka/share_group_heartbeat.h"
#include "tests/unit/broker/kafka/api/fake_cluster.h"

namespace kronika::broker {
namespace {

using enum KafkaError;
using Heartbeat = kafka::ConsumerGroupHeartbeatRequest;
using Numbers = std::vector<std::int32_t>;

// Member "m" of group "g" has both partitions of topic "t".
class ConsumerProtocol : public testing::Test {
 protected:
  void SetUp() override {
    topic_ = cluster_.AddTopic("t", 2);
    cluster_.AddOffsetsTopic(1);
    ASSERT_NO_FATAL_FAILURE(Send(Joining("m")));
    ASSERT_NO_FATAL_FAILURE(Beat());
    ASSERT_EQ(assigned_, (std::map<Uuid, Numbers>{{topic_, {0, 1}}}));
  }
  static Heartbeat Joining(std::string_view member) {
    Heartbeat out{.group_id = "g", .member_id = member, .rebalance_timeout_ms = 60'000};
    out.subscribed_topic_names = std::vector<std::string_view>{"t", "later"};
    out.topic_partitions.emplace();
    return out;
  }
  void Send(const Heartbeat& request) {
    const auto answer = cluster_.Call(request, 1);
    ASSERT_EQ(answer.error_code, kNone);
    epoch_ = answer.member_epoch;
    if (!answer.assignment) return;
    assigned_.clear();
    for (const auto& topic : answer.assignment->topic_partitions)
      assigned_[topic.topic_id] = topic.partitions;
  }
  void Beat() {
    cluster_.scheduler.RunFor(std::chrono::seconds(5));
    Send({.group_id = "g", .member_id = "m", .member_epoch = epoch_});
  }
  void Leave() { Send({.group_id = "g", .member_id = "m", .member_epoch = kLeaveEpoch}); }
  KafkaError Commit(std::int32_t epoch, std::int16_t version, Uuid topic,
                    std::string_view group = "g") {
    kafka::OffsetCommitRequest request{
        .group_id = group, .generation_id_or_member_epoch = epoch, .member_id = "m"};
    request.topics.push_back(
        {.name = "t", .topic_id = topic, .partitions = {{.committed_offset = 42}}});
    return cluster_.Call(request, version).topics.at(0).partitions.at(0).error_code;
  }
  auto Fetch(kafka::OffsetFetchRequest::Group asked) {
    asked.group_id = "g";
    return cluster_.Call(kafka::OffsetFetchRequest{.groups = {asked}}, 10).groups.at(0);
  }
  auto Describe(std::string_view group) {
    return cluster_.Call(kafka::ConsumerGroupDescribeRequest{.group_ids = {group}}, 1).groups.at(0);
  }
  KafkaError Delete() {
    return cluster_.Call(kafka::DeleteGroupsRequest{.groups_names = {"g"}}, 2)
        .results.at(0)
        .error_code;
  }

  FakeCluster cluster_;
  Uuid topic_;
  std::int32_t epoch_ = 0;
  std::map<Uuid, Numbers> assigned_;
};

TEST_F(ConsumerProtocol, OnlyVersionZeroGivesOutMemberIds) {
  EXPECT_EQ(cluster_.Call(Joining(""), 1).error_code, kInvalidRequest);
  EXPECT_EQ(cluster_.Call(Joining("\xff"), 1).error_code, kInvalidRequest);
  EXPECT_NE(cluster_.Call(Joining(""), 0).member_id.value_or(""), "");
}

TEST_F(ConsumerProtocol, ANewTopicReachesItsSubscriber) {
  const Uuid later = cluster_.AddTopic("later", 1);
  cluster_.groups->OnImage({.topics = {{.after = cluster_.image->FindTopic(later)}}});
  Beat();
  EXPECT_EQ(assigned_[later], Numbers{0});
}

TEST_F(ConsumerProtocol, OffsetsGoByTopicIdAndMemberEpoch) {
  const Uuid unknown{{99}};
  EXPECT_EQ(Commit(epoch_, 8, topic_), kUnsupportedVersion);
  EXPECT_EQ(Commit(epoch_ + 1, 9, topic_), kStaleMemberEpoch);
  EXPECT_EQ(Commit(epoch_, 9, topic_, "absent"), kGroupIdNotFound);
  EXPECT_EQ(Commit(epoch_, 10, unknown), kUnknownTopicId);
  EXPECT_EQ(Commit(epoch_, 10, topic_), kNone);
  EXPECT_EQ(Fetch({.member_id = "m", .member_epoch = epoch_ + 1}).error_code, kStaleMemberEpoch);
  EXPECT_EQ(Fetch({.member_id = "n", .member_epoch = epoch_}).error_code, kUnknownMemberId);
  kafka::OffsetFetchRequest::Group asked{.member_id = "m", .member_epoch = epoch_};
  for (const Uuid& id : {topic_, unknown})
    asked.topics->push_back({.topic_id = id, .partition_indexes = {0}});
  const auto found = Fetch(asked);
  EXPECT_EQ(found.topics.at(0).partitions.at(0).committed_offset, 42);
  EXPECT_EQ(found.topics.at(1).partitions.at(0).error_code, kUnknownTopicId);
  EXPECT_EQ(Fetch({.topics = std::nullopt}).topics.at(0).topic_id, topic_);
}

TEST_F(ConsumerProtocol, OldCommitsTellAShareGroupFromAnAbsentOne) {
  kafka::ShareGroupHeartbeatRequest join{.group_id = "shared", .member_id = "m"};
  join.subscribed_topic_names = std::vector<std::string_view>{"t"};
  ASSERT_EQ(cluster_.Call(join, 1).error_code, kNone);
  EXPECT_EQ(Commit(-1, 2, topic_, "shared"), kGroupIdNotFound);
  EXPECT_EQ(Commit(1, 8, topic_, "shared"), kGroupIdNotFound);
  EXPECT_EQ(Commit(1, 8, topic_, "absent"), kIllegalGeneration);
}

TEST_F(ConsumerProtocol, APartitionIsDescribedAsOwnedUntilItIsReleased) {
  ASSERT_EQ(cluster_.Call(Joining("n"), 1).error_code, kNone);
  Beat();
  ASSERT_EQ(assigned_[topic_], Numbers{0});
  const auto group = Describe("g");
  EXPECT_EQ(group.group_state, "Reconciling");
  EXPECT_EQ(group.assignor_name, "uniform");
  const auto& member = group.members.at(0);
  EXPECT_EQ(member.member_type, 1);
  EXPECT_EQ(member.assignment.topic_partitions.at(0).topic_name, "t");
  EXPECT_EQ(member.assignment.topic_partitions.at(0).partitions, (Numbers{0, 1}));
  EXPECT_EQ(member.target_assignment.topic_partitions.at(0).partitions, Numbers{0});
}

TEST_F(ConsumerProtocol, EachTypeOfGroupHasItsOwnDescription) {
  ASSERT_EQ(Commit(-1, 9, topic_, "old"), kNone);
  EXPECT_EQ(Describe("old").error_message, "Group old is not a consumer group.");
  EXPECT_EQ(Describe("absent").error_code, kGroupIdNotFound);
  const kafka::DescribeGroupsRequest classic{.groups = {"g"}};
  EXPECT_EQ(cluster_.Call(classic, 5).groups.at(0).group_state, "Dead");
  EXPECT_EQ(cluster_.Call(classic, 6).groups.at(0).error_message,
            "Group g is not a classic group.");
  const auto listed =
      cluster_.Call(kafka::ListGroupsRequest{.types_filter = {"Consumer"}}, 5).groups;
  ASSERT_EQ(listed.size(), 1U);
  EXPECT_EQ(listed[0].group_type, "consumer");
  EXPECT_EQ(listed[0].protocol_type, "consumer");
  EXPECT_EQ(listed[0].group_state, "Stable");
}

TEST_F(ConsumerProtocol, OnlyWhatIsNotInUseIsDeleted) {
  ASSERT_EQ(Commit(epoch_, 10, topic_), kNone);
  const kafka::OffsetDeleteRequest offsets{.group_id = "g", .topics = {{"t", {{0}}}}};
  EXPECT_EQ(cluster_.Call(offsets, 0).topics.at(0).partitions.at(0).error_code,
            kGroupSubscribedToTopic);
  EXPECT_EQ(Delete(), kNonEmptyGroup);
  Leave();
  EXPECT_EQ(Delete(), kNone);
  cluster_.scheduler.RunFor(std::chrono::seconds(5));
  EXPECT_EQ(Describe("g").error_message, "Group g not found.");
}

TEST_F(ConsumerProtocol, AnEmptyGroupExpiresWithItsLastOffset) {
  ASSERT_EQ(Commit(epoch_, 10, topic_), kNone);
  Leave();
  cluster_.scheduler.RunFor(std::chrono::days(6));
  EXPECT_EQ(Describe("g").group_state, "Empty");
  cluster_.scheduler.RunFor(std::chrono::days(2));
  EXPECT_EQ(Describe("g").error_message, "Group g not found.");
}

TEST_F(ConsumerProtocol, AGroupsOwnTimesCountFromTheNextHeartbeatOn) {
  const auto interval_with = [&](const std::string& name, const std::string& value) {
    cluster_.ApplyRecord(metadata::ConfigSet{metadata::ConfigScope::kGroup, "g", name, value});
    cluster_.groups->OnImage({});
    return cluster_.Call(Heartbeat{.group_id = "g", .member_id = "m", .member_epoch = epoch_}, 1)
        .heartbeat_interval_ms;
  };
  EXPECT_EQ(interval_with("consumer.session.timeout.ms", "3000"), 1000) << "not the broker's 5000";
  EXPECT_EQ(interval_with("consumer.heartbeat.interval.ms", "700"), 700);
  cluster_.scheduler.RunFor(std::chrono::seconds(2));
  EXPECT_EQ(Describe("g").members.size(), 1U);
  cluster_.scheduler.RunFor(std::chrono::seconds(2));
  EXPECT_TRUE(Describe("g").members.empty());
}

}  // namespace
}  // namespace kronika::broker
