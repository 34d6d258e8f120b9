// The transaction coordinator's handlers, and its calls to the leaders of partitions.
#include <gtest/gtest.h>

#include "broker/coordinator/transaction/transaction_parts.h"
#include "broker/rpc/peer_calls.h"
#include "proto/kafka/add_offsets_to_txn.h"
#include "proto/kafka/add_partitions_to_txn.h"
#include "proto/kafka/describe_transactions.h"
#include "proto/kafka/end_txn.h"
#include "proto/kafka/find_coordinator.h"
#include "proto/kafka/init_producer_id.h"
#include "proto/kafka/list_transactions.h"
#include "proto/kafka/write_txn_markers.h"
#include "tests/unit/broker/kafka/api/fake_cluster.h"

namespace kronika::broker::transactions_test {
namespace {

using namespace std::chrono_literals;
using enum KafkaError;
using Errors = std::vector<KafkaError>;

constexpr std::int64_t kProducer = 1000;

class TransactionsTest : public testing::Test {
 protected:
  void SetUp() override {
    state_ = &cluster_.At(cluster_.AddTransactionTopic(1), 0);
    before_topic_ = cluster_.image;
    topic_ = cluster_.AddTopic("t", 2);
    ASSERT_EQ(Init("a"), kNone);
  }

  KafkaError Init(std::string_view id, std::int32_t timeout_ms = 900'000) {
    return cluster_
        .Call(kafka::InitProducerIdRequest{.transactional_id = id,
                                           .transaction_timeout_ms = timeout_ms},
              5)
        .error_code;
  }
  Errors Add(std::vector<std::int32_t> partitions, std::string_view topic = "t",
             std::int16_t version = 3) {
    const auto response = cluster_.Call(
        kafka::AddPartitionsToTxnRequest{
            .transactional_id = "a",
            .producer_id = kProducer,
            .topics = {{.name = topic, .partitions = std::move(partitions)}}},
        version);
    Errors out;
    for (const auto& each : response.results_by_topic.at(0).results_by_partition)
      out.push_back(each.partition_error_code);
    return out;
  }
  KafkaError Commit(std::int16_t version = 4) {
    return cluster_
        .Call(
            kafka::EndTxnRequest{
                .transactional_id = "a", .producer_id = kProducer, .committed = true},
            version)
        .error_code;
  }
  // Partition 1, then partition 0.
  Errors Confirm(bool add) {
    Errors out;
    for (const std::int32_t partition : {1, 0}) {
      cluster_.services.confirmer->Confirm({"a", {kProducer, 0}, topic_, partition, add},
                                           [&](KafkaError error) { out.push_back(error); });
    }
    cluster_.scheduler.RunFor(5s);
    return out;
  }
  kafka::DescribeTransactionsResponse::Transaction Settled(std::string_view id = "a") {
    cluster_.scheduler.RunFor(1s);
    return cluster_.Call(kafka::DescribeTransactionsRequest{.transactional_ids = {id}}, 0)
        .transaction_states.at(0);
  }
  std::size_t Markers(std::int32_t partition) {
    return cluster_.At(topic_, partition).markers.size();
  }
  void DeleteTopic() {
    cluster_.ApplyRecord(metadata::TopicDeleted{.topic = topic_, .epoch_floor = Term{21}});
  }

  std::vector<Uuid> blocking_topics_;
  FakeCluster cluster_{FakeClusterOptions{.blocking_topics = &blocking_topics_}};
  FakePartition* state_ = nullptr;
  metadata::ImagePtr before_topic_;
  Uuid topic_;
};

TEST(FindCoordinator, MakesTheTopicOfTransactionsAtTheFirstUse) {
  FakeCluster cluster;
  const kafka::FindCoordinatorRequest request{.key = "a", .key_type = 1};
  EXPECT_EQ(cluster.Call(request, 3).error_code, kCoordinatorNotAvailable);
  EXPECT_EQ(cluster.created.at(0).topics.at(0).name, kTransactionTopic);
  EXPECT_EQ(cluster.Call(request, 3).node_id, 1);
}

TEST_F(TransactionsTest, BadRequestsWriteNothing) {
  EXPECT_EQ(Init(""), kInvalidRequest);
  EXPECT_EQ(Init("\xff"), kInvalidRequest);
  EXPECT_EQ(Init("a", 0), kInvalidTransactionTimeout);
  EXPECT_EQ(Init("a", 900'001), kInvalidTransactionTimeout);
  EXPECT_EQ(Add({0, 2}), (Errors{kOperationNotAttempted, kUnknownTopicOrPartition}));
  EXPECT_EQ(Add({0}, kTransactionTopic), Errors{kTopicAuthorizationFailed});
  EXPECT_EQ(Settled("b").error_code, kTransactionalIdNotFound);
  EXPECT_EQ(state_->batches.size(), 1u);
}

TEST_F(TransactionsTest, AFencedProducerIsToldInTheWordsOfItsVersion) {
  Init("a");
  EXPECT_EQ(Add({0}, "t", 1), Errors{kInvalidProducerEpoch});
  EXPECT_EQ(Add({0}, "t", 2), Errors{kProducerFenced});
  EXPECT_EQ(Commit(1), kInvalidProducerEpoch);
  EXPECT_EQ(Commit(2), kProducerFenced);
  EXPECT_EQ(Confirm(true), Errors(2, kInvalidProducerEpoch));
}

TEST_F(TransactionsTest, OffsetsAreAddedOnceTheirTopicIsMade) {
  const kafka::AddOffsetsToTxnRequest request{
      .transactional_id = "a", .producer_id = kProducer, .group_id = "g"};
  EXPECT_EQ(cluster_.Call(request, 4).error_code, kCoordinatorLoadInProgress);
  EXPECT_EQ(cluster_.Call(request, 4).error_code, kNone);
  EXPECT_EQ(Settled().topics.at(0).topic, kOffsetsTopic);
}

TEST_F(TransactionsTest, PartitionsOfOneRequestShareARecord) {
  EXPECT_EQ(Confirm(true), Errors(2, kNone));
  EXPECT_EQ(state_->batches.size(), 2u);
}

TEST_F(TransactionsTest, ADeposedCoordinatorConfirmsNothing) {
  Add({0});
  EXPECT_EQ(Confirm(false), (Errors{kTransactionAbortable, kNone}));
  Add({1});
  state_->answer.error = kOffsetNotAvailable;
  EXPECT_EQ(Confirm(false), Errors(2, kCoordinatorNotAvailable));
  EXPECT_EQ(Confirm(true), Errors(2, kCoordinatorNotAvailable));
  EXPECT_EQ(cluster_.Call(kafka::ListTransactionsRequest{}, 2).error_code,
            kCoordinatorLoadInProgress);
}

TEST_F(TransactionsTest, ATopicThatIsCreatedAgainIsNotInTheTransaction) {
  Add({0, 1});
  DeleteTopic();
  topic_ = cluster_.AddTopic("t", 2);
  EXPECT_EQ(Confirm(false), Errors(2, kTransactionAbortable));
  Commit();
  EXPECT_EQ(Settled().transaction_state, "CompleteCommit");
  EXPECT_EQ(Markers(0), 0u);
}

// It may come back (safety rule T7).
TEST_F(TransactionsTest, AHiddenTopicGetsItsMarkers) {
  Add({0});
  cluster_.ApplyRecord(metadata::TopicHidden{.topic = topic_});
  Commit();
  EXPECT_EQ(Settled().transaction_state, "CompleteCommit");
  EXPECT_EQ(Markers(0), 1u);
}

TEST_F(TransactionsTest, AHiddenTopicIsReportedOnlyIfNothingElseBlocksTheTransaction) {
  const Uuid live = cluster_.AddTopic("live", 1);
  Add({0, 1});
  Add({0}, "live");
  cluster_.ApplyRecord(metadata::TopicHidden{.topic = topic_});
  cluster_.led[{topic_, 0}] = {};
  const auto led = std::exchange(cluster_.led[{live, 0}], {});
  Commit();
  cluster_.scheduler.RunFor(2 * MarkerCalls::kHiddenPatience);
  cluster_.led[{live, 0}] = led;
  cluster_.scheduler.RunFor(MarkerCalls::kHiddenPatience - 1s);
  EXPECT_TRUE(blocking_topics_.empty());
  cluster_.scheduler.RunFor(3s);
  EXPECT_EQ(blocking_topics_, std::vector{topic_});
  DeleteTopic();
  EXPECT_EQ(Settled().transaction_state, "CompleteCommit");
}

TEST_F(TransactionsTest, AnOlderImageDoesNotProveADeletion) {
  Add({0});
  const auto image = std::exchange(cluster_.image, before_topic_);
  const auto led = std::exchange(cluster_.led[{topic_, 0}], {});
  Commit();
  EXPECT_EQ(Settled().transaction_state, "PrepareCommit");
  cluster_.image = image;
  cluster_.led[{topic_, 0}] = led;
  EXPECT_EQ(Settled().transaction_state, "CompleteCommit");
  EXPECT_EQ(Markers(0), 1u);
}

TEST_F(TransactionsTest, AMarkerIsSentAgainUntilItsCoordinatorEnds) {
  Add({0, 1});
  cluster_.At(topic_, 1).append_error = kTransactionCoordinatorFenced;
  EXPECT_EQ(Commit(), kNone);
  EXPECT_EQ(Settled().topics.at(0).partitions, std::vector{1});
  EXPECT_EQ(Markers(0), 1u);
  EXPECT_GT(Markers(1), 1u);

  state_->state->OnLeadership(std::nullopt);
  const std::size_t sent = Markers(1);
  EXPECT_EQ(Settled().error_code, kNotCoordinator);
  EXPECT_EQ(Markers(1), sent);

  cluster_.At(topic_, 1).append_error = kNone;
  state_->state->OnLeadership(Term{6});
  EXPECT_EQ(Settled().transaction_state, "CompleteCommit");
  EXPECT_EQ(cluster_.At(topic_, 0).markers.at(1).coordinator_epoch, 6);
}

TEST_F(TransactionsTest, ALateCallForMarkersWritesNothing) {
  Add({0});
  cluster_.led[{topic_, 0}].leader = BrokerId{2};
  Commit();
  ASSERT_TRUE(
      cluster_.scheduler.RunUntilTrue([&] { return cluster_.peer_calls.size() == 3; }, 1min));
  // From here on this broker plays the receiver.
  for (const std::size_t call : {1u, 1u, 0u})
    cluster_.peers.OnCall(BrokerId{3}, cluster_.peer_calls[call]);
  EXPECT_EQ(Markers(0), 1u);
  ++cluster_.At(topic_, 0).status.leader_epoch;
  cluster_.peers.OnCall(BrokerId{3}, cluster_.peer_calls[2]);
  EXPECT_EQ(Markers(0), 1u);

  raft::Call after_restart = cluster_.peer_calls[0];
  after_restart.payload = ToPayload<MarkersPayload>(
      {.process_nonce = 1, .number = 1, .marker = {kProducer, 0}, .targets = {{{topic_, 0}, 6}}});
  cluster_.peers.OnCall(BrokerId{3}, after_restart);
  EXPECT_EQ(Markers(0), 2u);
}

TEST_F(TransactionsTest, APauseDelaysCommitsAndShowsThoseThatWereMade) {
  const auto pause = [&](std::int64_t id, std::int32_t ms) {
    return cluster_.Call(kafka::ListTransactionsRequest{.pause_id = id, .pause_ms = ms}, 2);
  };
  Add({0});
  const auto before = pause(1, 3000);
  EXPECT_TRUE(before.is_paused);
  EXPECT_EQ(before.coordinator_count, 1);
  EXPECT_FALSE(pause(2, 3000).is_paused);
  pause(2, 0);
  EXPECT_EQ(Commit(), kConcurrentTransactions);
  EXPECT_EQ(pause(1, 0).coordinators.at(0).decisions, before.coordinators.at(0).decisions);
  EXPECT_EQ(Commit(), kNone);
  EXPECT_GT(pause(1, 0).coordinators.at(0).decisions, before.coordinators.at(0).decisions);
}

TEST_F(TransactionsTest, APauseLetsNoTransactionTimeOut) {
  Add({0});
  cluster_.scheduler.RunFor(451s);
  ASSERT_TRUE(
      cluster_.Call(kafka::ListTransactionsRequest{.pause_id = 1, .pause_ms = 3000}, 2).is_paused);
  EXPECT_EQ(Commit(), kNone);
}

TEST(CommitPauseTest, IsBoundedAndLeavesProducersTwoThirdsOfTheTime) {
  CommitPause pause;
  const Instant start = Instant() + 1h;
  EXPECT_TRUE(pause.Request(1, 1h, start));
  EXPECT_TRUE(pause.Request(1, 1h, start + 9s));
  EXPECT_FALSE(pause.IsActive(start + 10s));
  EXPECT_FALSE(pause.Request(1, 1s, start + 29s));
  EXPECT_TRUE(pause.Request(2, 1s, start + 30s));
}

TEST_F(TransactionsTest, ListsByEachFilter) {
  Init("ab");
  Add({0});
  const auto list = [&](const kafka::ListTransactionsRequest& request) {
    const auto response = cluster_.Call(request, 2);
    std::string out(Name(response.error_code));
    for (const auto& each : response.transaction_states)
      out.append(" ").append(each.transactional_id);
    for (const auto& each : response.unknown_state_filters) out.append(" ?").append(each);
    return out;
  };
  EXPECT_EQ(list({}), "NONE a ab");
  EXPECT_EQ(list({.state_filters = {"Ongoing", "Dead", "empty"}}), "NONE a ?empty");
  EXPECT_EQ(list({.producer_id_filters = {kProducer + 1, 3}}), "NONE ab");
  EXPECT_EQ(list({.transactional_id_pattern = "."}), "NONE a");
  EXPECT_EQ(list({.transactional_id_pattern = "("}), "INVALID_REGULAR_EXPRESSION");
  EXPECT_EQ(list({.transactional_id_pattern = "(a?b?){900}"}), "INVALID_REGULAR_EXPRESSION");
  EXPECT_EQ(list({.state_filters = {"Ongoing"}, .duration_filter = 500}), "NONE");
  Settled();
  EXPECT_EQ(list({.state_filters = {"Ongoing"}, .duration_filter = 500}), "NONE a");
}

TEST_F(TransactionsTest, AnOperatorsMarkerDoesNotFenceTheCoordinator) {
  cluster_.At(topic_, 1).producers = {{.id = 5, .coordinator_epoch = 3}};
  const kafka::WriteTxnMarkersRequest request{
      .markers = {{.producer_id = 5,
                   .producer_epoch = 2,
                   .topics = {{.name = "t", .partition_indexes = {9, 1}}},
                   .coordinator_epoch = 33}}};
  const auto partitions = cluster_.Call(request, 1).markers.at(0).topics.at(0).partitions;
  EXPECT_EQ(partitions.at(0).error_code, kUnknownTopicOrPartition);
  EXPECT_EQ(partitions.at(1).error_code, kNone);
  const TransactionMarker& marker = cluster_.At(topic_, 1).markers.at(0);
  EXPECT_TRUE(marker.Ends(2) && !marker.commit && marker.coordinator_epoch == 3);
}

TEST_F(TransactionsTest, AnUnreadableRecordOrPairFencesTheReplica) {
  for (const std::string& key : {std::string("foreign"), EncodeTransactionKey("b")}) {
    EXPECT_TRUE(state_->state->Soundness());
    wal::RecordBuilder builder({.codec = wal::Codec::kNone});
    builder.Add({.key = key, .value = "damaged"});
    state_->Commit(builder.Build());
  }
  EXPECT_FALSE(state_->state->Soundness());
  state_->state->Clear();
  EXPECT_TRUE(state_->state->Soundness());
  state_->state->Load(EncodeTransactionKey("b"), "damaged");
  EXPECT_FALSE(state_->state->Soundness());
}

}  // namespace
}  // namespace kronika::broker::transactions_test
