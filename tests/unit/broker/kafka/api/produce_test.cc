// Produce: order, acks, time limits, errors and what each version tells of them.
#include "proto/kafka/produce.h"

#include <gtest/gtest.h>

#include "broker/coordinator/transaction/confirmer.h"
#include "tests/unit/broker/kafka/api/fake_cluster.h"
#include "wal/record_builder.h"

namespace kronika::broker::produce_test {
namespace {

using kafka::ProduceRequest;
using Kind = net::Outcome::Kind;

// A header without records behind it: enough for the handler, which leaves the rest to the
// partition.
Slice MakeBatch(std::int16_t attributes = 0, std::int32_t sequence = 0) {
  Slice out = Slice::Allocate(wal::kBatchHeaderBytes);
  wal::StoreBatchHeader(out.mutable_bytes(), {.total_bytes = wal::kBatchHeaderBytes,
                                              .attributes = attributes,
                                              .base_sequence = sequence,
                                              .record_count = 1});
  return out;
}

struct Part {
  std::string_view topic;
  std::int32_t partition = 0;
  std::optional<Slice> batch = MakeBatch();
};

ProduceRequest MakeRequest(std::vector<Part> parts, std::int16_t acks = -1) {
  ProduceRequest out;
  out.acks = acks;
  out.timeout_ms = 1000;
  for (auto& part : parts) {
    if (out.topic_data.empty() || out.topic_data.back().name != part.topic) {
      out.topic_data.emplace_back().name = part.topic;
    }
    auto& data = out.topic_data.back().partition_data.emplace_back();
    data.index = part.partition;
    data.records = part.batch;
  }
  return out;
}

class ProduceTest : public testing::Test {
 protected:
  void SetUp() override { topic = cluster.AddTopic("t", 3); }
  FakeCluster cluster;
  Uuid topic;
};

TEST_F(ProduceTest, AppendsInTheOrderOfArrivalAndAnswersOffsets) {
  for (std::int16_t version = 3; version <= 12; ++version) {
    const auto before = static_cast<std::int64_t>(cluster.At(topic, 0).batches.size());
    const auto response = cluster.Call(MakeRequest({{"t", 0}, {"t", 1}}), version);
    ASSERT_EQ(response.responses.size(), 1u);
    const auto& parts = response.responses[0].partition_responses;
    ASSERT_EQ(parts.size(), 2u);
    EXPECT_EQ(parts[0].base_offset, before) << version;
    EXPECT_EQ(parts[1].index, 1);
    EXPECT_EQ(parts[0].log_append_time_ms, -1);
    EXPECT_EQ(parts[0].log_start_offset, version >= 5 ? 0 : -1);
  }
}

// Format 1 has a bit of its timestamp where format 2 has the transactional flag.
TEST_F(ProduceTest, AnOldFormatIsLeftToThePartitionToRefuse) {
  Slice old = MakeBatch(/*attributes=*/0x10);
  old.mutable_bytes()[16] = std::byte{1};
  const auto response = cluster.Call(MakeRequest({{"t", 0, old}}), 3);
  EXPECT_NE(response.responses.at(0).partition_responses.at(0).error_code,
            KafkaError::kTransactionalIdAuthorizationFailed);
  EXPECT_EQ(cluster.At(topic, 0).appended.size(), 1u);
}

TEST_F(ProduceTest, APartitionThatStandsTwiceGetsNoBatch) {
  const auto response = cluster.Call(MakeRequest({{"t", 0}, {"t", 1}, {"t", 0}}), 9);
  const auto& parts = response.responses.at(0).partition_responses;
  ASSERT_EQ(parts.size(), 3u);
  EXPECT_EQ(parts[0].error_code, KafkaError::kInvalidRequest);
  EXPECT_EQ(parts[1].error_code, KafkaError::kNone);
  EXPECT_EQ(parts[2].error_code, KafkaError::kInvalidRequest);
  EXPECT_TRUE(cluster.At(topic, 0).batches.empty());
}

TEST_F(ProduceTest, Version13KeepsALateBatchOutOfARemadeTopic) {
  auto request = MakeRequest({{"t", 0}, {"other", 0}});
  request.topic_data[0].topic_id = topic;
  request.topic_data[1].topic_id = cluster.AddTopic("other", 1);
  const auto told = cluster.Call(request, 13).responses;
  EXPECT_EQ(told.at(0).topic_id, topic);
  EXPECT_EQ(told.at(0).partition_responses.at(0).error_code, KafkaError::kNone);
  EXPECT_EQ(told.at(1).partition_responses.at(0).error_code, KafkaError::kNone);
  cluster.ApplyRecord(metadata::TopicDeleted{.topic = topic, .epoch_floor = Term{21}});
  const Uuid successor = cluster.AddTopic("t", 1);
  EXPECT_EQ(cluster.Call(request, 13).responses.at(0).partition_responses.at(0).error_code,
            KafkaError::kUnknownTopicId);
  EXPECT_TRUE(cluster.At(successor, 0).appended.empty());
}

// Two requests in flight: the second's batches are handed over while the first waits for its
// commit.
TEST_F(ProduceTest, DoesNotWaitForTheRequestBefore) {
  auto& partition = cluster.At(topic, 0);
  partition.hold_appends = true;
  const auto first = cluster.Send(MakeRequest({{"t", 0, MakeBatch(0, 1)}}), 9);
  const auto second = cluster.Send(MakeRequest({{"t", 0, MakeBatch(0, 2)}}), 9);
  ASSERT_EQ(partition.appended.size(), 2u);
  EXPECT_EQ(wal::ParseBatchHeader(partition.appended[0].batch.bytes())->base_sequence, 1);
  partition.held[1]({.base_offset = 11});
  EXPECT_FALSE(cluster.outcomes[first].has_value());
  EXPECT_TRUE(cluster.outcomes[second].has_value());
  partition.held[0]({.base_offset = 10});
  EXPECT_EQ(
      cluster.Answer<ProduceRequest>(first, 9).responses[0].partition_responses[0].base_offset, 10);
}

TEST_F(ProduceTest, BatchesBehindARefusedOneAreNotBlamedForTheGap) {
  const auto told = [this](std::int32_t sequence, KafkaError of_partition) {
    Slice batch = MakeBatch();
    wal::StoreBatchHeader(batch.mutable_bytes(), {.total_bytes = wal::kBatchHeaderBytes,
                                                  .producer_id = 7,
                                                  .base_sequence = sequence,
                                                  .record_count = 1});
    cluster.At(topic, 0).append_error = of_partition;
    const auto response = cluster.Call(MakeRequest({{"t", 0, batch}}), 9);
    return response.responses.at(0).partition_responses.at(0).error_code;
  };
  constexpr KafkaError kGap = KafkaError::kOutOfOrderSequenceNumber;
  constexpr KafkaError kAgain = KafkaError::kNotLeaderOrFollower;
  EXPECT_EQ(told(5, kGap), kGap);
  EXPECT_EQ(told(4, kAgain), kAgain);
  EXPECT_EQ(told(5, kGap), kAgain);
  EXPECT_EQ(told(6, kGap), kAgain);
  EXPECT_EQ(told(5, kGap), kGap) << "the producer has given 4 up";
  told(8, KafkaError::kMessageTooLarge);
  EXPECT_EQ(told(9, kGap), kGap) << "8 does not come again";
}

TEST_F(ProduceTest, TheBatchIsNotCopied) {
  const auto request = MakeRequest({{"t", 0}});
  const Slice frame = Flatten(kafka::EncodeRequest(request, {.version = 9, .correlation_id = 1}));
  cluster.SendFrame(frame);
  const auto& batch = cluster.At(topic, 0).appended.at(0).batch;
  EXPECT_GE(batch.data(), frame.data());
  EXPECT_LE(batch.data() + batch.size(), frame.data() + frame.size());
}

TEST_F(ProduceTest, AcksZeroHasNoAnswerAndClosesOnAnError) {
  const auto fine = cluster.Send(MakeRequest({{"t", 0}}, 0), 7);
  EXPECT_EQ(cluster.outcomes[fine]->kind, Kind::kNoReply);
  const auto unknown = cluster.Send(MakeRequest({{"nope", 0}}, 0), 7);
  EXPECT_EQ(cluster.outcomes[unknown]->kind, Kind::kClose);
  cluster.At(topic, 0).append_error = KafkaError::kNotLeaderOrFollower;
  const auto refused = cluster.Send(MakeRequest({{"t", 0}}, 0), 7);
  EXPECT_EQ(cluster.outcomes[refused]->kind, Kind::kClose);
}

TEST_F(ProduceTest, RefusesUnknownAcks) {
  const auto response = cluster.Call(MakeRequest({{"t", 0}, {"t", 1}}, 2), 9);
  for (const auto& part : response.responses[0].partition_responses) {
    EXPECT_EQ(part.error_code, KafkaError::kInvalidRequiredAcks);
    EXPECT_EQ(part.base_offset, -1);
  }
  EXPECT_TRUE(cluster.At(topic, 0).appended.empty());
}

TEST_F(ProduceTest, ErrorsOfPartitionsStandBesideSuccesses) {
  cluster.replicas.erase({topic, 2});
  cluster.led[{topic, 2}] = {.leader = BrokerId{3}, .leader_epoch = 8};
  const auto request = MakeRequest({{"nope", 0}, {"t", 0}, {"t", 9}, {"t", 2}});
  const auto response = cluster.Call(request, 10);
  EXPECT_EQ(response.responses[0].partition_responses[0].error_code,
            KafkaError::kUnknownTopicOrPartition);
  const auto& parts = response.responses[1].partition_responses;
  EXPECT_EQ(parts[0].error_code, KafkaError::kNone);
  EXPECT_EQ(parts[1].error_code, KafkaError::kUnknownTopicOrPartition);
  EXPECT_EQ(parts[2].error_code, KafkaError::kNotLeaderOrFollower);
  EXPECT_EQ(parts[2].current_leader.leader_id, 3);
  EXPECT_EQ(parts[2].current_leader.leader_epoch, 8);
  ASSERT_EQ(response.node_endpoints.size(), 1u);
  EXPECT_EQ(response.node_endpoints[0].host, "host3");
  EXPECT_TRUE(cluster.Call(request, 9).node_endpoints.empty());
}

TEST_F(ProduceTest, TellsRefusedRecordsFromVersion8On) {
  auto& partition = cluster.At(topic, 0);
  partition.hold_appends = true;
  for (const std::int16_t version : {7, 8}) {
    const auto position = cluster.Send(MakeRequest({{"t", 0}}), version);
    partition.held.back()(
        {.error = KafkaError::kInvalidRecord, .text = "why", .records = {{3, "no key"}}});
    const auto part =
        cluster.Answer<ProduceRequest>(position, version).responses[0].partition_responses[0];
    EXPECT_EQ(part.error_code, KafkaError::kInvalidRecord);
    EXPECT_EQ(part.record_errors.size(), version >= 8 ? 1u : 0u);
    EXPECT_EQ(part.error_message.value_or(""), version >= 8 ? "why" : "");
  }
}

// Seen to fail when the timer is not set.
TEST_F(ProduceTest, WhatIsOpenAtTheTimeLimitIsTimedOut) {
  cluster.At(topic, 0).hold_appends = true;
  const auto position = cluster.Send(MakeRequest({{"t", 0}, {"t", 1}}), 9);
  cluster.scheduler.RunFor(std::chrono::milliseconds(999));
  EXPECT_FALSE(cluster.outcomes[position].has_value());
  cluster.scheduler.RunFor(std::chrono::milliseconds(2));
  const auto parts = cluster.Answer<ProduceRequest>(position, 9).responses[0].partition_responses;
  EXPECT_EQ(parts[0].error_code, KafkaError::kRequestTimedOut);
  EXPECT_EQ(parts[1].error_code, KafkaError::kNone);
  cluster.At(topic, 0).held[0]({.base_offset = 5});  // too late, and harmless
}

TEST_F(ProduceTest, ABatchMayWaitForRoomAsLongAsItsRequest) {
  cluster.Call(MakeRequest({{"t", 0}}), 9);
  cluster.Send(MakeRequest({{"t", 0}}, 0), 9);
  EXPECT_EQ(cluster.At(topic, 0).appended.at(0).timeout_ms, 1000);
  EXPECT_EQ(cluster.At(topic, 0).appended.at(1).timeout_ms, 30'000) << "acks=0";
}

// The partition decides by it whether zstd may be used.
TEST_F(ProduceTest, ThePartitionLearnsTheVersion) {
  cluster.Call(MakeRequest({{"t", 0}}), 6);
  EXPECT_EQ(cluster.At(topic, 0).appended.at(0).produce_version, 6);
}

class TransactionalProduceTest : public ProduceTest, public TransactionConfirmer {
 protected:
  void Confirm(ConfirmRequest request, ConfirmationDone done) override {
    asked.push_back(std::move(request));
    cluster.loop.Post([this, done = std::move(done)]() mutable { done(answer); });
  }
  KafkaError Produce(std::int16_t version, std::optional<std::string_view> id = "tx") {
    cluster.shards.confirmer = this;
    wal::RecordBuilder builder(
        {.producer_id = 7, .producer_epoch = 3, .base_sequence = 0, .transactional = true});
    auto request = MakeRequest({{"t", 2, builder.Add({.value = "x"}).Build()}});
    request.transactional_id = id;
    return cluster.Call(request, version).responses[0].partition_responses[0].error_code;
  }
  std::vector<ConfirmRequest> asked;
  KafkaError answer = KafkaError::kNone;
};

TEST_F(TransactionalProduceTest, Version12AddsThePartition) {
  EXPECT_EQ(Produce(11), KafkaError::kNone);
  EXPECT_EQ(Produce(12), KafkaError::kNone);
  EXPECT_EQ(Produce(12, std::nullopt), KafkaError::kTransactionalIdAuthorizationFailed);
  ASSERT_EQ(asked.size(), 2u);
  EXPECT_FALSE(asked[0].add);
  EXPECT_TRUE(asked[1].add);
  EXPECT_EQ(asked[1].transactional_id, "tx");
  EXPECT_EQ(asked[1].producer, (ProducerAndEpoch{7, 3}));
  EXPECT_EQ(asked[1].topic, topic);
  EXPECT_EQ(asked[1].partition, 2);
}

TEST_F(TransactionalProduceTest, RefusalsAreToldInTheClientsVersion) {
  answer = KafkaError::kTransactionAbortable;
  EXPECT_EQ(Produce(10), KafkaError::kInvalidTxnState);
  EXPECT_EQ(Produce(11), answer);
  answer = KafkaError::kConcurrentTransactions;
  EXPECT_EQ(Produce(11), KafkaError::kNotEnoughReplicas);
  EXPECT_EQ(Produce(12), answer);
  answer = KafkaError::kCoordinatorNotAvailable;
  EXPECT_EQ(Produce(12), KafkaError::kNotEnoughReplicas);
}

TEST_F(ProduceTest, InternalTopicsAreForAdminsOnly) {
  cluster.AddTopic("__consumer_offsets", 1);
  const auto request = MakeRequest({{"__consumer_offsets", 0}});
  EXPECT_EQ(cluster.Call(request, 9).responses[0].partition_responses[0].error_code,
            KafkaError::kInvalidTopicException);
  cluster.client_id = "__admin_client";
  EXPECT_EQ(cluster.Call(request, 9).responses[0].partition_responses[0].error_code,
            KafkaError::kNone);
}

TEST_F(ProduceTest, NotEvenAdminsWriteWhatCoordinatorsKnowOfTransactions) {
  cluster.AddTopic("__consumer_offsets", 1);
  cluster.AddTopic("__transaction_state", 1);
  cluster.client_id = "__admin_client";
  auto offsets = MakeRequest({{"__consumer_offsets", 0}});
  offsets.transactional_id = "tx";
  for (const auto& request : {offsets, MakeRequest({{"__transaction_state", 0}})}) {
    EXPECT_EQ(cluster.Call(request, 12).responses[0].partition_responses[0].error_code,
              KafkaError::kInvalidTopicException);
  }
}

TEST_F(ProduceTest, AnEmptyRequestIsAnswered) {
  EXPECT_TRUE(cluster.Call(MakeRequest({}), 9).responses.empty());
}

}  // namespace
}  // namespace kronika::broker::produce_test
