// The gate, as far as test_rights_matrix.py cannot see it: modes and their traces,
// rights that change while a fetch waits, tagged fields, and what reaches the controller.
#include <gtest/gtest.h>

#include <type_traits>

#include "broker/kafka/rights/gate.h"
#include "proto/kafka/alter_partition_reassignments.h"
#include "proto/kafka/create_topics.h"
#include "proto/kafka/delete_groups.h"
#include "proto/kafka/delete_records.h"
#include "proto/kafka/delete_topics.h"
#include "proto/kafka/describe_topic_partitions.h"
#include "proto/kafka/elect_leaders.h"
#include "proto/kafka/features.h"
#include "proto/kafka/fetch.h"
#include "proto/kafka/find_coordinator.h"
#include "proto/kafka/init_producer_id.h"
#include "proto/kafka/metadata.h"
#include "proto/kafka/offset_commit.h"
#include "proto/kafka/offset_delete.h"
#include "proto/kafka/offset_fetch.h"
#include "proto/kafka/produce.h"
#include "proto/kafka/update_features.h"
#include "tests/unit/broker/kafka/api/fake_cluster.h"
#include "wal/record_builder.h"

namespace kronika::broker {
namespace {

using kafka::FetchRequest;
using kafka::ProduceRequest;
using metadata::Operation;
using Lines = std::vector<std::string>;

static_assert(!std::is_constructible_v<Allowed<ProduceRequest>, ProduceRequest>);
static_assert(!std::is_default_constructible_v<Allowed<ProduceRequest>>);

constexpr KafkaError kTopicDenied = KafkaError::kTopicAuthorizationFailed;

std::string Line(std::string_view event, std::string_view rest) {
  return fmt::format(R"(audit event={} principal="User:ANONYMOUS" address="127.0.0.1" {})", event,
                     rest);
}

ProduceRequest Writing(const std::vector<std::string_view>& topics,
                       const Slice& batch = Slice::CopyOf("batch")) {
  ProduceRequest out{.acks = 1, .timeout_ms = 1000};
  for (const auto topic : topics)
    out.topic_data.push_back({.name = topic, .partition_data = {{.records = batch}}});
  return out;
}

class RightsTest : public testing::Test {
 protected:
  void SetUp() override {
    cluster.SetMetadataVersion(metadata::kFormatVersion);
    a = cluster.AddTopic("a", 1);
    b = cluster.AddTopic("b", 1);
    SetMode("enforce");
  }

  void SetMode(const std::string& mode) {
    cluster.ApplyRecord(metadata::ConfigSet{.scope = metadata::ConfigScope::kBroker,
                                            .subject = "",
                                            .name = std::string(metadata::kRightsConfig),
                                            .value = mode});
  }

  metadata::Acl Allow(Operation operation, std::string_view name,
                      metadata::ResourceType type = metadata::ResourceType::kTopic) {
    metadata::Acl acl{.type = type,
                      .name = std::string(name),
                      .principal = "User:ANONYMOUS",
                      .operation = operation};
    cluster.ApplyRecord(metadata::AclAdded{acl});
    return acl;
  }

  void AllowOnCluster(Operation operation) {
    Allow(operation, metadata::kClusterResource.name, metadata::ResourceType::kCluster);
  }

  // Of the topic a, which gets a batch; the fetch waits for more.
  FetchRequest Reading() {
    cluster.At(a, 0).Commit(Slice::CopyOf("batch"));
    return {
        .max_wait_ms = 500,
        .min_bytes = 1000,
        .topics = {{.topic = "a", .topic_id = a, .partitions = {{.partition_max_bytes = 1000}}}}};
  }

  kafka::FetchResponse::Partition Fetched(std::size_t sent) {
    cluster.scheduler.RunUntilTrue([&] { return cluster.outcomes[sent].has_value(); },
                                   std::chrono::seconds(1));
    return cluster.Answer<FetchRequest>(sent, 17).responses.at(0).partitions.at(0);
  }

  void ExpectNothingTold(std::size_t sent, KafkaError error = kTopicDenied) {
    const auto told = Fetched(sent);
    EXPECT_EQ(told.error_code, error);
    EXPECT_EQ(TotalSize(told.records.value_or(Slices{})), 0u);
    EXPECT_EQ(told.high_watermark, -1);
    EXPECT_EQ(told.last_stable_offset, -1);
    EXPECT_EQ(told.log_start_offset, -1);
  }

  FakeCluster cluster;
  Uuid a;
  Uuid b;
};

TEST_F(RightsTest, OffIsSilentReportTellsAndEnforceRefuses) {
  const std::string what = R"(api="Produce" operation="WRITE" resource_type="TOPIC" resource="a")";
  for (const char* mode : {"off", "report", "enforce"}) {
    SetMode(mode);
    cluster.Call(Writing({"a"}), 11);
  }
  EXPECT_EQ(cluster.At(a, 0).batches.size(), 2u);
  EXPECT_EQ(cluster.audit_lines.lines, (Lines{Line("would_deny", what), Line("denied", what)}));
  EXPECT_EQ(cluster.audit.counts(AuditEvent::kWouldDeny).events, 1u);
}

// Thousands of other names and callers are asked for, so some get the place of the allowed one.
TEST_F(RightsTest, ARememberedAnswerCountsOnlyForItsOwnQuestion) {
  const auto acl = Allow(Operation::kWrite, "a");
  const auto has = [&](const auto& caller, Operation operation, metadata::Resource resource) {
    return cluster.recent_rights.HasRight(cluster.Image(), caller, operation, resource);
  };
  const auto owner = std::make_shared<const metadata::Caller>();
  const metadata::Resource topic{metadata::ResourceType::kTopic, "a"};
  const auto refused = [&](const auto& caller, Operation operation, metadata::Resource resource) {
    return has(owner, Operation::kWrite, topic) && !has(caller, operation, resource);
  };
  std::vector<std::shared_ptr<const metadata::Caller>> others;
  for (int i = 0; i < 10'000; ++i) {
    others.push_back(std::make_shared<const metadata::Caller>(metadata::Caller{"User:other"}));
    ASSERT_TRUE(refused(others.back(), Operation::kWrite, topic));
    ASSERT_TRUE(refused(owner, Operation::kWrite, {topic.type, std::to_string(i)}));
  }
  EXPECT_TRUE(refused(owner, Operation::kWrite, {metadata::ResourceType::kGroup, "a"}));
  EXPECT_TRUE(refused(owner, Operation::kRead, topic));
  cluster.ApplyRecord(metadata::AclRemoved{acl});
  EXPECT_FALSE(has(owner, Operation::kWrite, topic));
}

TEST_F(RightsTest, WhatAListLeavesOutIsNotTraced) {
  Allow(Operation::kRead, "b");
  EXPECT_EQ(cluster.Call(kafka::MetadataRequest{.topics = std::nullopt}, 12).topics.size(), 1u);
  EXPECT_EQ(cluster.audit_lines.lines, Lines{});
}

TEST_F(RightsTest, RefusedPartsKeepTheirPlaces) {
  Allow(Operation::kWrite, "a");
  Allow(Operation::kWrite, "b");
  const auto response = cluster.Call(Writing({"x", "a", "y", "b", "z"}), 11);
  std::string told;
  for (const auto& topic : response.responses)
    told += topic.name + (topic.partition_responses.at(0).error_code == kTopicDenied ? "-" : "+");
  EXPECT_EQ(told, "x-a+y-b+z-");
}

TEST_F(RightsTest, ATransactionalBatchNeedsItsRightWhereverItStands) {
  Allow(Operation::kWrite, "*");
  wal::RecordBuilder builder({.transactional = true});
  builder.Add({});
  ProduceRequest request = Writing({"a", "b"});
  request.topic_data.back().partition_data.front().records = builder.Build();
  EXPECT_EQ(cluster.Call(request, 11).responses.at(0).partition_responses.at(0).error_code,
            KafkaError::kTransactionalIdAuthorizationFailed);
  request.acks = 0;
  const std::size_t sent = cluster.Send(request, 11);
  EXPECT_EQ(cluster.outcomes[sent]->kind, net::Outcome::Kind::kClose);
  EXPECT_TRUE(cluster.At(a, 0).appended.empty());
  EXPECT_TRUE(cluster.At(b, 0).appended.empty());
}

TEST_F(RightsTest, AParkedFetchLosesItsRecordsWithItsRight) {
  const auto acl = Allow(Operation::kRead, "a");
  const std::size_t sent = cluster.Send(Reading(), 17);
  cluster.ApplyRecord(metadata::AclRemoved{acl});
  ExpectNothingTold(sent);
}

TEST_F(RightsTest, AFetchThatWasParkedWhileRightsWereOffIsCheckedToo) {
  SetMode("off");
  const std::size_t sent = cluster.Send(Reading(), 17);
  SetMode("enforce");
  cluster.At(a, 0).Commit(Slice::CopyOf(std::string(995, 'x')));
  ExpectNothingTold(sent);
}

TEST_F(RightsTest, AParkedFetchTellsNothingOfADeletedTopic) {
  Allow(Operation::kRead, "a");
  const std::size_t sent = cluster.Send(Reading(), 17);
  cluster.ApplyRecord(metadata::TopicDeleted{.topic = a, .epoch_floor = Term{21}});
  ExpectNothingTold(sent, KafkaError::kUnknownTopicOrPartition);
}

TEST_F(RightsTest, HiddenTopicsAreListedAndBroughtBackOnlyWithRights) {
  for (const Uuid& topic : {a, b}) cluster.ApplyRecord(metadata::TopicHidden{.topic = topic});
  Allow(Operation::kDelete, "a");
  const kafka::DeleteTopicsRequest undo{
      .topics = {{.topic_id = a}, {.topic_id = b}}, .intent = 3, .list_hidden = true};
  const auto response = cluster.Call(undo, 6);
  ASSERT_EQ(response.hidden_topics.size(), 1u);
  EXPECT_EQ(response.hidden_topics[0].name, "a");
  for (const auto& each : response.responses) EXPECT_EQ(each.error_code, kTopicDenied);
  EXPECT_TRUE(cluster.deleted.empty());
  Allow(Operation::kCreate, "a");
  cluster.Call(undo, 6);
  ASSERT_EQ(cluster.deleted.size(), 1u);
  EXPECT_EQ(cluster.deleted[0].intent, metadata::DeleteIntent::kUndo);
}

TEST_F(RightsTest, AHiddenTopicGetsAnotherNameOnlyWithRightsOnBoth) {
  cluster.ApplyRecord(metadata::TopicHidden{.topic = a});
  const kafka::DeleteTopicsRequest undo{.topics = {{.topic_id = a}}, .intent = 4, .new_name = "c"};
  for (const auto& [operation, name] : {std::pair(Operation::kDelete, "a"),
                                        {Operation::kCreate, "c"},
                                        {Operation::kWrite, "c"},
                                        {Operation::kRead, "a"}}) {
    EXPECT_EQ(cluster.Call(undo, 6).responses.at(0).error_code, kTopicDenied);
    Allow(operation, name);
  }
  cluster.Call(undo, 6);
  ASSERT_EQ(cluster.deleted.size(), 1u);
  EXPECT_EQ(cluster.deleted[0].new_name, "c");
}

TEST_F(RightsTest, AParkedFetchOutlivesOtherChanges) {
  Allow(Operation::kRead, "a");
  const std::size_t sent = cluster.Send(Reading(), 17);
  Allow(Operation::kRead, "b");
  EXPECT_EQ(TotalSize(*Fetched(sent).records), 5u);
}

TEST_F(RightsTest, ASessionRemembersTopicsAndNotRights) {
  FetchRequest request = Reading();
  request.session_epoch = 0;
  request.session_id = cluster.Call(request, 17).session_id;
  request.topics.clear();
  const auto next = [&] {
    ++request.session_epoch;
    return cluster.Send(request, 17);
  };
  ExpectNothingTold(next());
  EXPECT_TRUE(cluster.At(a, 0).reads.empty());
  const auto acl = Allow(Operation::kRead, "a");
  EXPECT_EQ(TotalSize(*Fetched(next()).records), 5u);
  cluster.ApplyRecord(metadata::AclRemoved{acl});
  ExpectNothingTold(next());
}

TEST_F(RightsTest, AReplicaIdInItsTaggedFieldNeedsClusterAction) {
  Allow(Operation::kRead, "a");
  FetchRequest request = Reading();
  request.replica_state.replica_id = 2;
  ExpectNothingTold(cluster.Send(request, 17));
  AllowOnCluster(Operation::kClusterAction);
  EXPECT_EQ(Fetched(cluster.Send(request, 17)).error_code, KafkaError::kNone);
}

TEST_F(RightsTest, ACursorNamesNoHiddenTopic) {
  cluster.AddTopic("c", 2);
  cluster.AddTopic("d", 1);
  Allow(Operation::kDescribe, "a");
  Allow(Operation::kDescribe, "c");
  kafka::DescribeTopicPartitionsRequest request{.response_partition_limit = 1};
  EXPECT_EQ(cluster.Call(request, 0).next_cursor.value().topic_name, "c");
  request.cursor = {.topic_name = "b", .partition_index = 1};
  EXPECT_EQ(cluster.Call(request, 0).topics.at(0).partitions.at(0).partition_index, 0);
  request.cursor->topic_name = "c";
  const auto last = cluster.Call(request, 0);
  EXPECT_EQ(last.topics.at(0).partitions.at(0).partition_index, 1);
  EXPECT_FALSE(last.next_cursor);
}

TEST_F(RightsTest, AnAllowedNameOpensNoOtherTopicsId) {
  Allow(Operation::kDescribe, "a");
  kafka::MetadataRequest request;
  request.topics.emplace().push_back({.topic_id = b, .name = "a"});
  const auto response = cluster.Call(request, 12);
  ASSERT_EQ(response.topics.size(), 1u);
  EXPECT_EQ(response.topics[0].topic_id, a);
}

TEST_F(RightsTest, ACreatorIsToldWhyTheConfigsAreMissing) {
  Allow(Operation::kCreate, "new");
  const auto response = cluster.Call(kafka::CreateTopicsRequest{.topics = {{.name = "new"}}}, 7);
  EXPECT_EQ(response.topics.at(0).error_code, KafkaError::kNone);
  EXPECT_EQ(response.topics.at(0).topic_config_error_code, kTopicDenied);
}

TEST_F(RightsTest, OnlyAllowedChangesOfTheClusterAreForwarded) {
  const auto ask = [&] {
    cluster.Call(kafka::ElectLeadersRequest{.topic_partitions = std::nullopt}, 2);
    kafka::AlterPartitionReassignmentsRequest moves{.topics = {{.name = "a"}}};
    moves.topics[0].partitions.emplace_back();
    cluster.Call(moves, 1);
    cluster.Call(
        kafka::UpdateFeaturesRequest{.feature_updates = {{.feature = kafka::kMetadataVersionFeature,
                                                          .max_version_level = 3}}},
        2);
    cluster.Call(kafka::InitProducerIdRequest{.transactional_id = std::nullopt}, 5);
    return std::vector{!cluster.elected.empty(), !cluster.moved.empty(), !cluster.raised.empty(),
                       cluster.next_producer_id > 1000};
  };
  EXPECT_EQ(ask(), std::vector(4, false));
  AllowOnCluster(Operation::kAlter);
  AllowOnCluster(Operation::kIdempotentWrite);
  ASSERT_EQ(ask(), std::vector(4, true));
  EXPECT_EQ(cluster.moved[0].caller.address, "127.0.0.1");
  EXPECT_EQ(cluster.raised[0].caller.address, "127.0.0.1");
}

TEST_F(RightsTest, ChangesOfPartitionsAreTraced) {
  SetMode("off");
  cluster.Call(
      kafka::DeleteRecordsRequest{
          .topics = {{.name = "a", .partitions = {{.offset = 4}, {.partition_index = 9}}}}},
      2);
  cluster.election_errors = {{{a, 0}, KafkaError::kElectionNotNeeded},
                             {{b, 0}, KafkaError::kRequestTimedOut}};
  cluster.Call(kafka::ElectLeadersRequest{.topic_partitions = std::nullopt}, 2);
  EXPECT_EQ(cluster.audit_lines.lines,
            (Lines{Line("change", R"(api="DeleteRecords" resource_type="TOPIC" resource="a" )"
                                  R"(change="delete records of partition 0 below 4")"),
                   Line("change", R"(api="ElectLeaders" resource_type="TOPIC" resource="b" )"
                                  R"(change="elect the preferred leader of partition 0" )"
                                  R"(unconfirmed="REQUEST_TIMED_OUT")")}));
}

TEST_F(RightsTest, ChangesOfGroupsAreTraced) {
  cluster.AddOffsetsTopic(1);
  Allow(Operation::kRead, "*");
  Allow(Operation::kAll, "*", metadata::ResourceType::kGroup);
  for (const char* topic : {"a", "b"}) {
    cluster.Call(
        kafka::OffsetCommitRequest{
            .group_id = "g", .topics = {{.name = topic, .partitions = {{.committed_offset = 1}}}}},
        8);
  }
  cluster.Call(
      kafka::OffsetDeleteRequest{.group_id = "g",
                                 .topics = {{.name = "a", .partitions = {{.partition_index = 0}}}}},
      0);
  cluster.Call(kafka::DeleteGroupsRequest{.groups_names = {"g", "none", "neither"}}, 2);
  EXPECT_EQ(cluster.audit_lines.lines,
            (Lines{Line("change", R"(api="OffsetDelete" resource_type="GROUP" resource="g" )"
                                  R"(change="delete offsets of a partition 0")"),
                   Line("change", R"(api="DeleteGroups" resource_type="GROUP" resource="g" )"
                                  R"(change="delete group")")}));
}

TEST_F(RightsTest, UndeletingUnderAnotherNameNeedsWriteOnThatName) {
  cluster.ApplyRecord(metadata::TopicHidden{.topic = a});
  Allow(Operation::kAll, "a");
  Allow(Operation::kCreate, "c");
  const kafka::DeleteTopicsRequest undo{.topics = {{.topic_id = a}}, .intent = 4, .new_name = "c"};
  EXPECT_EQ(cluster.Call(undo, 6).responses.at(0).error_code, kTopicDenied);
}

TEST_F(RightsTest, VersionsThatNameASingleGroupAreAuthorizedToo) {
  cluster.AddOffsetsTopic(1);
  EXPECT_EQ(cluster.Call(kafka::OffsetFetchRequest{.group_id = "g"}, 7).error_code,
            KafkaError::kGroupAuthorizationFailed);
  EXPECT_EQ(cluster.Call(kafka::FindCoordinatorRequest{.key = "g"}, 3).error_code,
            KafkaError::kGroupAuthorizationFailed);
}

TEST_F(RightsTest, MetadataByTopicIdNeedsDescribe) {
  kafka::MetadataRequest request;
  request.topics.emplace().push_back({.topic_id = a, .name = std::nullopt});
  EXPECT_EQ(cluster.Call(request, 12).topics.at(0).error_code, kTopicDenied);
  Allow(Operation::kDescribe, "a");
  EXPECT_EQ(cluster.Call(request, 12).topics.at(0).error_code, KafkaError::kNone);
}

TEST_F(RightsTest, MetadataNeedsCreateOnlyToCreateATopic) {
  Allow(Operation::kDescribe, "new");
  kafka::MetadataRequest request{.allow_auto_topic_creation = false};
  request.topics.emplace().push_back({.name = "new"});
  EXPECT_EQ(cluster.Call(request, 12).topics.at(0).error_code,
            KafkaError::kUnknownTopicOrPartition);
  request.allow_auto_topic_creation = true;
  EXPECT_EQ(cluster.Call(request, 12).topics.at(0).error_code, kTopicDenied);
  Allow(Operation::kCreate, "new");
  cluster.Call(request, 12);
  EXPECT_EQ(cluster.created.size(), 1u);
}

TEST_F(RightsTest, AnAclOnTheClusterAllowsNoWriteToATopic) {
  AllowOnCluster(Operation::kAll);
  EXPECT_EQ(cluster.Call(Writing({"a"}), 11).responses.at(0).partition_responses.at(0).error_code,
            kTopicDenied);
}

}  // namespace
}  // namespace kronika::broker
