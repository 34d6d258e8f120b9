// The group APIs through the dispatcher: codes, versions and fields. What coordinators decide is
// shown by tests/scripts/group.
#include <gtest/gtest.h>

#include "proto/kafka/delete_groups.h"
#include "proto/kafka/describe_groups.h"
#include "proto/kafka/heartbeat.h"
#include "proto/kafka/join_group.h"
#include "proto/kafka/leave_group.h"
#include "proto/kafka/list_groups.h"
#include "proto/kafka/offset_commit.h"
#include "proto/kafka/offset_delete.h"
#include "proto/kafka/offset_fetch.h"
#include "proto/kafka/sync_group.h"
#include "tests/unit/broker/kafka/api/groups_fixture.h"

namespace kronika::broker {
namespace {

TEST_F(GroupsTest, ANewMemberIsToldItsIdAndJoinsAgain) {
  const auto told = Join("", 9);
  EXPECT_EQ(told.error_code, KafkaError::kMemberIdRequired);
  EXPECT_TRUE(told.member_id.starts_with("tests-"));
  EXPECT_FALSE(told.protocol_name.has_value());
  const auto joined = Join(told.member_id, 9);
  EXPECT_EQ(joined.error_code, KafkaError::kNone);
  EXPECT_EQ(joined.generation_id, 1);
  EXPECT_EQ(joined.leader, told.member_id);
  EXPECT_EQ(joined.protocol_type, "consumer");
  ASSERT_EQ(joined.members.size(), 1U);
  EXPECT_EQ(joined.members[0].metadata.text(), "hello");
}

TEST_F(GroupsTest, OldVersionsJoinAtOnce) {
  EXPECT_EQ(Join("", 0).error_code, KafkaError::kNone);
}

TEST_F(GroupsTest, RequestsWithoutAGroupAreRefused) {
  kafka::JoinGroupRequest join;
  join.session_timeout_ms = 10'000;
  EXPECT_EQ(cluster_.Call(join, 5).error_code, KafkaError::kInvalidGroupId);
  EXPECT_EQ(cluster_.Call(kafka::HeartbeatRequest{}, 4).error_code, KafkaError::kInvalidGroupId);
  EXPECT_EQ(cluster_.Call(kafka::SyncGroupRequest{}, 5).error_code, KafkaError::kInvalidGroupId);
  EXPECT_EQ(cluster_.Call(kafka::LeaveGroupRequest{}, 5).error_code, KafkaError::kInvalidGroupId);
}

TEST_F(GroupsTest, AMemberLivesCommitsAndLeaves) {
  const std::string member = Stable();
  EXPECT_EQ(Heartbeat(member, 1), KafkaError::kNone);
  EXPECT_EQ(Heartbeat(member, 2), KafkaError::kIllegalGeneration);
  EXPECT_EQ(Commit(OfMember(member, CommitRequest("t", 42))), KafkaError::kNone);
  EXPECT_EQ(Fetch(), 42);
  kafka::LeaveGroupRequest leave;
  leave.group_id = "g";
  leave.members.push_back({.member_id = member});
  leave.members.push_back({.member_id = "nobody"});
  const auto left = cluster_.Call(leave, 5);
  EXPECT_EQ(left.error_code, KafkaError::kNone);
  ASSERT_EQ(left.members.size(), 2U);
  EXPECT_EQ(left.members[0].error_code, KafkaError::kNone);
  EXPECT_EQ(left.members[1].error_code, KafkaError::kUnknownMemberId);
  EXPECT_EQ(Heartbeat(member, 1), KafkaError::kUnknownMemberId);
}

TEST_F(GroupsTest, AnEmptyGroupIdIsNoErrorOfTheLeavingMembers) {
  kafka::LeaveGroupRequest leave;
  leave.members.push_back({.member_id = "m"});
  EXPECT_TRUE(cluster_.Call(leave, 5).members.empty());
}

TEST_F(GroupsTest, OneMemberLeavesInOldVersions) {
  kafka::LeaveGroupRequest leave;
  leave.group_id = "g";
  leave.member_id = "nobody";
  EXPECT_EQ(cluster_.Call(leave, 2).error_code, KafkaError::kUnknownMemberId);
  const std::string member = Stable();
  leave.member_id = member;
  EXPECT_EQ(cluster_.Call(leave, 2).error_code, KafkaError::kNone);
}

TEST_F(GroupsTest, ACommitIsRefusedPartByPart) {
  auto request = CommitRequest("t", 1);
  request.topics[0].partitions.push_back({.partition_index = 2, .committed_offset = 1});
  const std::string text(4097, 'x');
  request.topics[0].partitions.push_back(
      {.partition_index = 0, .committed_offset = 1, .committed_metadata = text});
  request.topics.push_back({.name = "unknown", .partitions = {{.committed_offset = 1}}});
  const auto response = cluster_.Call(request, 8);
  EXPECT_EQ(response.topics[0].partitions[0].error_code, KafkaError::kNone);
  EXPECT_EQ(response.topics[0].partitions[1].error_code, KafkaError::kUnknownTopicOrPartition);
  EXPECT_EQ(response.topics[0].partitions[2].error_code, KafkaError::kOffsetMetadataTooLarge);
  EXPECT_EQ(response.topics[1].partitions[0].error_code, KafkaError::kUnknownTopicOrPartition);
  EXPECT_EQ(Fetch(), 1);
}

// Versions 2 to 4 may name a retention time; the others have no field for it.
TEST_F(GroupsTest, ACommitMayChooseItsRetention) {
  const auto expires = [&](std::int64_t retention_ms, std::int16_t version) {
    auto request = CommitRequest("t", 1, -1);
    request.retention_time_ms = retention_ms;
    EXPECT_EQ(Commit(request, version), KafkaError::kNone);
    const auto& map = static_cast<OffsetsPartition&>(*Coordinated().state).map();
    const StoredOffset* stored = map.FindOffset({"g", "t", 1});
    if (!stored || stored->expire_timestamp_ms < 0) return std::int64_t{-1};
    return stored->expire_timestamp_ms - stored->commit_timestamp_ms;
  };
  EXPECT_EQ(expires(60'000, 2), 60'000);
  EXPECT_EQ(expires(-1, 2), -1);
  EXPECT_EQ(expires(0, 4), 0);
  EXPECT_EQ(expires(-1, 8), -1);
}

TEST_F(GroupsTest, AnUnknownGroupHasNoGeneration) {
  auto request = CommitRequest("t", 1);
  request.generation_id_or_member_epoch = 3;
  request.member_id = "m";
  EXPECT_EQ(Commit(request), KafkaError::kIllegalGeneration);
}

TEST_F(GroupsTest, ACommitThatCannotBeStoredIsRefused) {
  Coordinated().append_error = KafkaError::kNotEnoughReplicas;
  EXPECT_EQ(Commit(CommitRequest("t", 1)), KafkaError::kCoordinatorNotAvailable);
  Coordinated().append_error = KafkaError::kMessageTooLarge;
  EXPECT_EQ(Commit(CommitRequest("t", 1)), KafkaError::kInvalidCommitOffsetSize);
  Coordinated().append_error = KafkaError::kNone;
  EXPECT_EQ(Fetch(), -1);
  // One that waits for its replicas too long; it may be stored all the same.
  Coordinated().hold_appends = true;
  EXPECT_EQ(Commit(CommitRequest("t", 2)), KafkaError::kCoordinatorNotAvailable);
}

TEST_F(GroupsTest, FetchedByNameListOrAll) {
  EXPECT_EQ(Commit(CommitRequest("t", 7)), KafkaError::kNone);
  kafka::OffsetFetchRequest request;
  request.group_id = "g";
  request.topics->push_back({"t", {0, 1}});
  for (std::int16_t version : {1, 5, 7}) {
    const auto response = cluster_.Call(request, version);
    const auto& partitions = response.topics.at(0).partitions;
    EXPECT_EQ(partitions.at(0).committed_offset, -1);
    EXPECT_EQ(partitions.at(0).error_code, KafkaError::kNone);
    EXPECT_EQ(partitions.at(1).committed_offset, 7);
    EXPECT_EQ(partitions.at(1).metadata, "note");
    if (version >= 5) {
      EXPECT_EQ(partitions.at(1).committed_leader_epoch, 4);
    }
  }
  request.topics.reset();
  const auto all = cluster_.Call(request, 2);
  ASSERT_EQ(all.topics.size(), 1U);
  EXPECT_EQ(all.topics[0].partitions.at(0).partition_index, 1);
}

// Librdkafka sends it with every commit, also of partitions that were assigned by hand.
TEST_F(GroupsTest, AnInstanceIdAloneMakesNoMember) {
  auto request = CommitRequest("t", 7);
  request.group_instance_id = "i";
  EXPECT_EQ(Commit(request), KafkaError::kNone);
  EXPECT_EQ(Commit(request), KafkaError::kNone);
  Stable();
  EXPECT_NE(Commit(request), KafkaError::kNone) << "now the group's members decide";
}

TEST_F(GroupsTest, WhatIsAskedForTwiceIsAnsweredOnce) {
  EXPECT_EQ(Commit(CommitRequest("t", 7)), KafkaError::kNone);
  kafka::OffsetFetchRequest fetch;
  for (int i = 0; i < 3; ++i) fetch.groups.emplace_back().group_id = i == 1 ? "other" : "g";
  for (const std::int32_t number : {1, 0})
    fetch.groups[0].topics->push_back({.name = "t", .partition_indexes = {1, number, 1}});
  const auto fetched = cluster_.Call(fetch, 8);
  ASSERT_EQ(fetched.groups.size(), 2U);
  ASSERT_EQ(fetched.groups[0].topics.size(), 2U);
  EXPECT_EQ(fetched.groups[0].topics[0].partitions.size(), 1U);
  ASSERT_EQ(fetched.groups[0].topics[1].partitions.size(), 1U);
  EXPECT_EQ(fetched.groups[0].topics[1].partitions[0].partition_index, 0);
  kafka::DescribeGroupsRequest describe;
  describe.groups = {"g", "other", "g"};
  EXPECT_EQ(cluster_.Call(describe, 5).groups.size(), 2U);
}

// An earlier coordinator knew more of the metadata: what it acknowledged is not told as "never".
TEST_F(GroupsTest, AnImageOlderThanACommitDoesNotDenyIt) {
  const auto before = cluster_.image;
  cluster_.AddTopic("new", 2);
  EXPECT_EQ(Commit(CommitRequest("new", 7)), KafkaError::kNone);
  const auto after = std::exchange(cluster_.image, before);
  kafka::OffsetFetchRequest request;
  request.groups.push_back({.group_id = "g"});
  request.groups[0].topics->push_back({.name = "new", .partition_indexes = {1}});
  const auto fetched = [&] {
    const auto response = cluster_.Call(request, 8);
    return std::pair(response.groups.at(0).error_code, response.groups.at(0).topics.size());
  };
  using Answer = std::pair<KafkaError, std::size_t>;
  EXPECT_EQ(fetched(), Answer(KafkaError::kCoordinatorLoadInProgress, 0));
  request.groups[0].topics.reset();
  EXPECT_EQ(fetched(), Answer(KafkaError::kCoordinatorLoadInProgress, 0));
  request.group_id = "g";
  request.topics->push_back({"new", {1}});
  EXPECT_EQ(cluster_.Call(request, 5).error_code, KafkaError::kCoordinatorLoadInProgress);
  EXPECT_EQ(cluster_.Call(request, 1).topics.at(0).partitions.at(0).error_code,
            KafkaError::kCoordinatorLoadInProgress);
  cluster_.image = after;
  EXPECT_EQ(Fetch("new"), 7);
}

TEST_F(GroupsTest, DescribedListedAndDeleted) {
  const std::string member = Stable();
  kafka::DescribeGroupsRequest describe;
  describe.groups = {"g", "unknown"};
  describe.include_authorized_operations = true;
  for (std::int16_t version : {0, 5, 6}) {
    const auto response = cluster_.Call(describe, version);
    EXPECT_EQ(response.groups[0].group_state, "Stable");
    EXPECT_EQ(response.groups[0].protocol_data, "range");
    ASSERT_EQ(response.groups[0].members.size(), 1U);
    EXPECT_EQ(response.groups[0].members[0].member_id, member);
    EXPECT_EQ(response.groups[0].members[0].client_host, "/127.0.0.1");
    EXPECT_EQ(response.groups[0].members[0].member_assignment.text(), "all");
    EXPECT_EQ(response.groups[1].group_state, "Dead");
    EXPECT_EQ(response.groups[1].error_code,
              version >= 6 ? KafkaError::kGroupIdNotFound : KafkaError::kNone);
  }
  kafka::ListGroupsRequest list;
  EXPECT_EQ(cluster_.Call(list, 0).groups.at(0).group_id, "g");
  list.states_filter = {"stable"};
  list.types_filter = {"Classic"};
  EXPECT_EQ(cluster_.Call(list, 5).groups.at(0).group_type, "classic");
  list.states_filter = {"Empty"};
  EXPECT_TRUE(cluster_.Call(list, 5).groups.empty());
  list.states_filter = {};
  list.types_filter = {"consumer"};
  EXPECT_TRUE(cluster_.Call(list, 5).groups.empty());
  kafka::DeleteGroupsRequest remove;
  remove.groups_names = {"g", "unknown"};
  auto removed = cluster_.Call(remove, 3);
  EXPECT_EQ(removed.results[0].error_code, KafkaError::kNonEmptyGroup);
  EXPECT_TRUE(removed.results[0].error_message.has_value());
  EXPECT_EQ(removed.results[1].error_code, KafkaError::kGroupIdNotFound);
  kafka::LeaveGroupRequest leave;
  leave.group_id = "g";
  leave.members.push_back({.member_id = member});
  EXPECT_EQ(cluster_.Call(leave, 5).error_code, KafkaError::kNone);
  removed = cluster_.Call(remove, 3);
  EXPECT_EQ(removed.results[0].error_code, KafkaError::kNone);
  EXPECT_TRUE(cluster_.Call(kafka::ListGroupsRequest{}, 5).groups.empty());
}

TEST_F(GroupsTest, OffsetsAreDeletedOneByOne) {
  EXPECT_EQ(Commit(CommitRequest("t", 7)), KafkaError::kNone);
  kafka::OffsetDeleteRequest request;
  request.group_id = "g";
  request.topics.push_back({"t", {{9}, {1}}});
  const auto response = cluster_.Call(request, 0);
  EXPECT_EQ(response.error_code, KafkaError::kNone);
  EXPECT_EQ(response.topics.at(0).partitions.at(0).error_code,
            KafkaError::kUnknownTopicOrPartition);
  EXPECT_EQ(response.topics.at(0).partitions.at(1).error_code, KafkaError::kNone);
  EXPECT_EQ(Fetch(), -1);
  request.group_id = "unknown";
  EXPECT_EQ(cluster_.Call(request, 0).error_code, KafkaError::kGroupIdNotFound);
}

// Another leader may have gone on: what this one believes reaches nobody (safety rule C1).
TEST_F(GroupsTest, ADeposedCoordinatorAnswersNothing) {
  const std::string member = Stable();
  EXPECT_EQ(Commit(CommitRequest("t", 7)), KafkaError::kUnknownMemberId);
  Coordinated().answer.error = KafkaError::kOffsetNotAvailable;
  EXPECT_EQ(Heartbeat(member, 1), KafkaError::kNotCoordinator);
  EXPECT_EQ(Heartbeat(member, 9), KafkaError::kNotCoordinator);
  EXPECT_EQ(Commit(CommitRequest("t", 7)), KafkaError::kNotCoordinator);
  kafka::OffsetFetchRequest fetch;
  fetch.groups.push_back({.group_id = "g"});
  EXPECT_EQ(cluster_.Call(fetch, 8).groups.at(0).error_code, KafkaError::kNotCoordinator);
  fetch.group_id = "g";
  EXPECT_EQ(cluster_.Call(fetch, 7).error_code, KafkaError::kNotCoordinator);
  fetch.topics->push_back({"t", {1}});
  EXPECT_EQ(cluster_.Call(fetch, 1).topics.at(0).partitions.at(0).error_code,
            KafkaError::kNotCoordinator);
  kafka::DescribeGroupsRequest describe;
  describe.groups = {"g"};
  EXPECT_EQ(cluster_.Call(describe, 5).groups.at(0).error_code, KafkaError::kNotCoordinator);
  EXPECT_TRUE(cluster_.Call(kafka::ListGroupsRequest{}, 5).groups.empty());
}

TEST_F(GroupsTest, WhoDoesNotLeadSaysSo) {
  const std::string member = Stable();
  Coordinated().state->OnLeadership(std::nullopt);
  EXPECT_EQ(Heartbeat(member, 1), KafkaError::kNotCoordinator);
  EXPECT_EQ(Commit(CommitRequest("t", 7)), KafkaError::kNotCoordinator);
  EXPECT_EQ(Join(member, 5).error_code, KafkaError::kNotCoordinator);
  Coordinated().status.begins_to_lead = true;
  EXPECT_EQ(Heartbeat(member, 1), KafkaError::kCoordinatorLoadInProgress);
  EXPECT_EQ(cluster_.Call(kafka::ListGroupsRequest{}, 5).error_code,
            KafkaError::kCoordinatorLoadInProgress);
  // The next term goes on with what is written.
  Coordinated().state->OnLeadership(Term{7});
  EXPECT_EQ(Heartbeat(member, 1), KafkaError::kNone);
}

TEST_F(GroupsTest, ACommitThatWaitsForReplicasLeavesNoMemberWithoutAnAnswer) {
  const std::string member = Stable();
  Coordinated().hold_appends = true;
  EXPECT_EQ(Commit(OfMember(member, CommitRequest("t", 2))), KafkaError::kCoordinatorNotAvailable);
  EXPECT_EQ(Heartbeat(member, 1), KafkaError::kNone);
  const kafka::LeaveGroupRequest leave{.group_id = "g", .member_id = member};
  EXPECT_EQ(cluster_.Call(leave, 2).error_code, KafkaError::kCoordinatorNotAvailable);
}

TEST_F(GroupsTest, AHeartbeatBehindAChangeOfMembersTimesOut) {
  const std::string member = Stable();
  Coordinated().hold_appends = true;
  cluster_.Send(kafka::LeaveGroupRequest{.group_id = "g", .member_id = member}, 2);
  EXPECT_EQ(Heartbeat(member, 1), KafkaError::kCoordinatorNotAvailable);
}

// Clients that ask while a leader begins, and give up at the first error, get their answer.
TEST_F(GroupsTest, AListWaitsForALeaderThatBegins) {
  Stable();
  Coordinated().state->OnLeadership(std::nullopt);
  Coordinated().status.begins_to_lead = true;
  const std::size_t asked = cluster_.Send(kafka::ListGroupsRequest{}, 5);
  cluster_.scheduler.RunFor(std::chrono::seconds(1));
  ASSERT_FALSE(cluster_.outcomes[asked].has_value());
  Coordinated().state->OnLeadership(Term{7});
  cluster_.scheduler.RunFor(std::chrono::milliseconds(10));
  const auto listed = cluster_.Answer<kafka::ListGroupsRequest>(asked, 5);
  EXPECT_EQ(listed.error_code, KafkaError::kNone);
  EXPECT_EQ(listed.groups.size(), 1U);
}

// Who waits is told when the leadership goes.
TEST_F(GroupsTest, AWaitingMemberIsToldThatTheCoordinatorMoved) {
  Stable();
  kafka::JoinGroupRequest request;
  request.group_id = "g";
  request.session_timeout_ms = 10'000;
  request.rebalance_timeout_ms = 10'000;
  request.protocol_type = "consumer";
  request.protocols.push_back({"range", Slice::CopyOf("x")});
  const auto position = cluster_.Send(request, 3);
  EXPECT_FALSE(cluster_.outcomes[position].has_value());
  Coordinated().state->OnLeadership(std::nullopt);
  EXPECT_EQ(cluster_.Answer<kafka::JoinGroupRequest>(position, 3).error_code,
            KafkaError::kNotCoordinator);
}

// The fate of a record is not known: this leader answers nothing any more from what it believed.
TEST_F(GroupsTest, AnUnknownFateEndsTheCoordinator) {
  Coordinated().hold_appends = true;
  const auto position = cluster_.Send(CommitRequest("t", 7), 8);
  ASSERT_EQ(Coordinated().held.size(), 1U);
  Coordinated().held.front()(
      {.error = KafkaError::kNotEnoughReplicasAfterAppend, .may_be_in_log = true});
  const auto response = cluster_.Answer<kafka::OffsetCommitRequest>(position, 8);
  EXPECT_EQ(response.topics[0].partitions[0].error_code, KafkaError::kNotCoordinator);
  EXPECT_EQ(Heartbeat("m", 1), KafkaError::kNotCoordinator);
}

TEST_F(GroupsTest, AProtocolThatIsNoTextWorksAndIsToldAsText) {
  kafka::JoinGroupRequest join{.group_id = "g", .session_timeout_ms = 10'000};
  join.rebalance_timeout_ms = 10'000;
  join.protocol_type = "K\xf6ln";
  join.protocols.push_back({"\xff", Slice::CopyOf("hello")});
  const auto joined = cluster_.Call(join, 3);
  EXPECT_EQ(joined.protocol_name, "?");
  EXPECT_EQ(cluster_.Call(kafka::ListGroupsRequest{}, 0).groups.at(0).protocol_type, "K?ln");
  kafka::SyncGroupRequest sync{.group_id = "g", .generation_id = joined.generation_id};
  sync.member_id = joined.member_id;
  sync.protocol_type = join.protocol_type;  // its own bytes
  sync.protocol_name = "?";                 // as it was told
  EXPECT_EQ(cluster_.Call(sync, 5).error_code, KafkaError::kNone);
}

}  // namespace
}  // namespace kronika::broker
