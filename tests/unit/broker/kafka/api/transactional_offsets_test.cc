// TxnOffsetCommit through the dispatcher, and what pending offsets mean to OffsetFetch, deletion
// and expiry. tests/property/offsets has the orders of records.
#include <gtest/gtest.h>

#include "proto/kafka/delete_groups.h"
#include "proto/kafka/join_group.h"
#include "proto/kafka/offset_commit.h"
#include "proto/kafka/offset_delete.h"
#include "proto/kafka/offset_fetch.h"
#include "proto/kafka/txn_offset_commit.h"
#include "tests/unit/broker/kafka/api/fake_cluster.h"

namespace kronika::broker {
namespace {

using enum KafkaError;
using std::chrono::days;
constexpr std::int64_t kProducer = 7;
constexpr std::int64_t kUnstable = -2;

class TransactionalOffsets : public testing::Test, public TransactionConfirmer {
 protected:
  TransactionalOffsets()
      : offsets_(cluster_.AddOffsetsTopic(1)), topic_(cluster_.AddTopic("t", 1)) {
    cluster_.services.confirmer = this;
    cluster_.dispatcher = std::make_unique<Dispatcher>(cluster_.services);
  }
  void Confirm(ConfirmRequest request, ConfirmationDone done) override {
    asked_.push_back(std::move(request));
    cluster_.loop.RunAfter(confirm_after_,
                           [this, done = std::move(done)]() mutable { done(confirmation_); });
  }

  template <class Request = kafka::TxnOffsetCommitRequest>
  static Request Offset(std::int64_t offset, std::int64_t producer = kProducer) {
    Request request;
    if constexpr (requires { request.producer_id; }) {
      request.transactional_id = "x";
      request.producer_id = producer;
    }
    request.group_id = "g";
    request.topics.push_back({.name = "t", .partitions = {{.committed_offset = offset}}});
    return request;
  }
  static auto Plain(std::int64_t offset) { return Offset<kafka::OffsetCommitRequest>(offset); }
  template <class Request>
  KafkaError Commit(const Request& request, std::int16_t version = 5) {
    return cluster_.Call(request, version).topics.at(0).partitions.at(0).error_code;
  }
  void End(bool commit, std::int64_t producer = kProducer) {
    Coordinated().AppendMarker({producer, 0, 0, commit}, [](const AppendResult&) {});
  }
  std::int64_t Fetch(bool require_stable = true) {
    kafka::OffsetFetchRequest request;
    request.group_id = "g";
    request.topics->push_back({"t", {0}});
    request.require_stable = require_stable;
    const auto found = cluster_.Call(request, 7).topics.at(0).partitions.at(0);
    if (found.error_code == kUnstableOffsetCommit && found.committed_offset == -1) return kUnstable;
    EXPECT_EQ(found.error_code, kNone);
    return found.committed_offset;
  }
  kafka::JoinGroupResponse Join(std::string_view member, std::string_view subscription) {
    kafka::JoinGroupRequest request;
    request.group_id = "g";
    request.member_id = member;
    request.session_timeout_ms = request.rebalance_timeout_ms = 60'000;
    request.protocol_type = "consumer";
    request.protocols.push_back({"range", Slice::CopyOf(subscription)});
    return cluster_.Call(request, 3);
  }
  // `number` counts the appends that were held.
  void Release(std::size_t number) {
    FakePartition& partition = Coordinated();
    partition.Commit(
        partition.appended.at(partition.appended.size() - partition.held.size() + number).batch);
    partition.held.at(number)({});
  }
  KafkaError AnswerAt(std::size_t position) {
    const auto answer = cluster_.Answer<kafka::TxnOffsetCommitRequest>(position, 5);
    return answer.topics.at(0).partitions.at(0).error_code;
  }
  FakePartition& Coordinated() { return cluster_.At(offsets_, 0); }
  void OnDeleted(const Uuid& topic) {
    State().OnImage(std::make_shared<TopicChanges>(TopicChanges{.deleted = {topic}}));
  }
  OffsetsPartition& State() { return static_cast<OffsetsPartition&>(*Coordinated().state); }

  FakeCluster cluster_;
  const Uuid offsets_, topic_;
  std::vector<ConfirmRequest> asked_;
  KafkaError confirmation_ = kNone;
  Duration confirm_after_{};
};

TEST_F(TransactionalOffsets, CountFromTheirCommitMarkerOn) {
  std::int64_t before = -1;
  for (std::int16_t version = 0; version <= 5; ++version) {
    for (const bool commit : {false, true}) {
      ASSERT_EQ(Commit(Offset(version), version), kNone);
      EXPECT_EQ(asked_.back().add, version == 5);
      EXPECT_EQ(asked_.back().topic, offsets_);
      EXPECT_EQ(Fetch(false), before);
      EXPECT_EQ(Fetch(), kUnstable);
      End(commit);
      if (commit) before = version;
      EXPECT_EQ(Fetch(), before);
    }
  }
}

TEST_F(TransactionalOffsets, LoseToALaterPlainCommit) {
  ASSERT_EQ(Commit(Offset(9)), kNone);
  ASSERT_EQ(Commit(Plain(4)), kNone);
  End(true);
  EXPECT_EQ(Fetch(), 4);
}

TEST_F(TransactionalOffsets, AreWrittenSideBySideInBatchesOfTheirOwn) {
  Coordinated().hold_appends = true;
  cluster_.Send(Plain(1), 5);
  cluster_.Send(Plain(2), 5);
  const std::size_t taken = cluster_.Send(Offset(3), 5);
  const std::size_t fenced = cluster_.Send(Offset(4, kProducer + 1), 5);
  cluster_.scheduler.RunFor(std::chrono::seconds(1));
  Release(0);
  ASSERT_EQ(Coordinated().held.size(), 4U);
  cluster_.Send(Plain(5), 5);
  Release(1);
  Coordinated().held[3]({.error = kInvalidProducerEpoch});
  EXPECT_EQ(Coordinated().held.size(), 4U) << "the next request waits for all three";
  EXPECT_FALSE(cluster_.outcomes[taken]);
  Release(2);
  EXPECT_EQ(Coordinated().held.size(), 5U);
  EXPECT_EQ(Fetch(false), 2);
  EXPECT_EQ(AnswerAt(taken), kNone);
  EXPECT_EQ(AnswerAt(fenced), kInvalidProducerEpoch);
  End(true);
  Release(5);
  EXPECT_EQ(Fetch(), 3);
}

TEST_F(TransactionalOffsets, AreRefusedInCodesThatTheVersionKnows) {
  confirmation_ = kTransactionAbortable;
  EXPECT_EQ(Commit(Offset(1), 3), kInvalidTxnState);
  EXPECT_EQ(Commit(Offset(1), 4), kTransactionAbortable);
  confirmation_ = kConcurrentTransactions;
  EXPECT_EQ(Commit(Offset(1), 1), kCoordinatorNotAvailable);
  EXPECT_EQ(Commit(Offset(1), 2), kCoordinatorLoadInProgress);
  confirmation_ = kNone;
  EXPECT_EQ(Commit(Offset(1, -1)), kInvalidProducerIdMapping);
  auto request = Offset(1);
  request.generation_id = 3;
  EXPECT_EQ(Commit(request), kIllegalGeneration);
  request.topics[0].name = "absent";
  EXPECT_EQ(Commit(request), kUnknownTopicOrPartition);
  request.group_id = "";
  EXPECT_EQ(Commit(request), kInvalidGroupId);
  Coordinated().append_error = kInvalidProducerEpoch;  // a marker came in between
  EXPECT_EQ(Commit(Offset(1)), kInvalidProducerEpoch);
  EXPECT_EQ(Fetch(), -1);
}

TEST_F(TransactionalOffsets, AreRefusedIfTheGenerationEndsDuringTheConfirmation) {
  const auto joined = Join("", "one");
  EXPECT_EQ(Commit(Offset(1), 2), kNone) << "old producers name no member";
  auto request = Offset(2);
  request.member_id = joined.member_id;
  request.generation_id = joined.generation_id;
  EXPECT_EQ(Commit(request), kNone);
  confirm_after_ = std::chrono::seconds(1);
  const std::size_t late = cluster_.Send(request, 5);
  ASSERT_EQ(Join(joined.member_id, "two").generation_id, joined.generation_id + 1);
  cluster_.scheduler.RunFor(2 * confirm_after_);
  EXPECT_EQ(AnswerAt(late), kIllegalGeneration);
}

TEST_F(TransactionalOffsets, DoNotComeBackAfterADeletion) {
  const std::function<void()> deletions[] = {
      [&] { cluster_.Call(kafka::DeleteGroupsRequest{.groups_names = {"g"}}, 2); },
      [&] {
        cluster_.Call(kafka::OffsetDeleteRequest{.group_id = "g", .topics = {{"t", {{0}}}}}, 0);
      },
      [&] { OnDeleted(topic_); }};
  for (const auto& deletion : deletions) {
    ASSERT_EQ(Commit(Offset(1)), kNone);
    deletion();
    End(true);
    EXPECT_EQ(State().map().Describe(), "");
  }
}

TEST_F(TransactionalOffsets, OutliveAnEarlierTopicOfTheSameName) {
  const Uuid earlier{{99}};
  State().Load(EncodeKey(OffsetKey{"g", "t", 0}),
               EncodeValue(StoredOffset{.offset = 1, .topic = earlier}));
  ASSERT_EQ(Commit(Offset(2)), kNone);
  OnDeleted(earlier);
  End(true);
  EXPECT_EQ(Fetch(), 2);
}

TEST_F(TransactionalOffsets, HoldOffExpiryAlsoWhileTheyAreWritten) {
  ASSERT_EQ(Commit(Plain(1)), kNone);
  Coordinated().hold_appends = true;
  cluster_.Send(Offset(2), 5);
  cluster_.scheduler.RunFor(days(8));
  Coordinated().hold_appends = false;
  Release(0);
  cluster_.scheduler.RunFor(days(1));
  EXPECT_EQ(Fetch(false), 1);
  End(true);
  EXPECT_EQ(Fetch(), 2);
  cluster_.scheduler.RunFor(days(1));
  EXPECT_EQ(Fetch(), -1);
}

TEST_F(TransactionalOffsets, ThatCannotBeReadMakeTheStateUnsound) {
  ASSERT_EQ(Commit(Offset(1)), kNone);
  const auto changes = State().TakeChanges();
  ASSERT_EQ(changes.size(), 1U);
  const std::string key = changes.begin()->first, value = *changes.begin()->second;
  for (std::size_t length = 0; length <= value.size(); ++length) {
    State().Clear();
    State().Load(key, value.substr(0, length));
    EXPECT_EQ(State().Soundness().has_value(), length == value.size()) << length;
  }
  EXPECT_EQ(Fetch(), kUnstable);
  wal::RecordBuilder builder(
      {.producer_id = kProducer, .producer_epoch = 0, .transactional = true});
  Coordinated().Commit(builder.Add({.key = "no", .value = "offset"}).Build());
  EXPECT_FALSE(State().Soundness());
}

TEST_F(TransactionalOffsets, Version6NamesTopicsByIdAndTellsOfAMissingGroup) {
  auto request = Offset(5);
  EXPECT_EQ(Commit(request, 6), kUnknownTopicId);
  request.topics[0].topic_id = topic_;
  request.generation_id = 3;
  EXPECT_EQ(Commit(request, 5), kIllegalGeneration);
  EXPECT_EQ(Commit(request, 6), kGroupIdNotFound);
  request.generation_id = -1;
  EXPECT_EQ(Commit(request, 6), kNone);
  EXPECT_TRUE(asked_.back().add);
  End(true);
  EXPECT_EQ(Fetch(), 5);
}

TEST_F(TransactionalOffsets, Version6NeedsTheRightOnTheTopicOfTheId) {
  using enum metadata::ResourceType;
  const auto allow = [&](metadata::ResourceType type, const char* name,
                         metadata::Operation operation) {
    cluster_.ApplyRecord(metadata::AclAdded{
        {.type = type, .name = name, .principal = "User:ANONYMOUS", .operation = operation}});
  };
  cluster_.ApplyRecord(metadata::ConfigSet{.scope = metadata::ConfigScope::kBroker,
                                           .subject = "",
                                           .name = std::string(metadata::kRightsConfig),
                                           .value = "enforce"});
  auto request = Offset(5);
  request.topics[0].topic_id = topic_;
  EXPECT_EQ(Commit(request, 6), kTransactionalIdAuthorizationFailed);
  allow(kTransactionalId, "x", metadata::Operation::kWrite);
  EXPECT_EQ(Commit(request, 6), kGroupAuthorizationFailed);
  allow(kGroup, "g", metadata::Operation::kRead);
  EXPECT_EQ(Commit(request, 6), kTopicAuthorizationFailed);
  allow(kTopic, "t", metadata::Operation::kRead);
  EXPECT_EQ(Commit(request, 6), kNone);
}

}  // namespace
}  // namespace kronika::broker
