// Sessions of Fetch: what is left out, what is told again, whose turn it is, and how they end.
#include "broker/kafka/api/fetch_session.h"

#include <gtest/gtest.h>

#include "tests/unit/broker/kafka/api/fake_cluster.h"

namespace kronika::broker {
namespace {

using kafka::FetchRequest;
using kafka::FetchResponse;

class FetchSessionTest : public testing::Test {
 protected:
  void SetUp() override { topic = cluster.AddTopic("t", 4); }

  // Asks for partitions of "t" from offset 0, in `session`.
  FetchRequest Ask(const std::vector<std::int32_t>& partitions, std::int32_t session = 0,
                   std::int32_t epoch = 0) {
    FetchRequest out;
    out.max_wait_ms = 100;
    out.min_bytes = 1;
    out.session_id = session;
    out.session_epoch = epoch;
    for (const std::int32_t partition : partitions) AddPartition(out, partition, 0);
    return out;
  }
  void AddPartition(FetchRequest& out, std::int32_t partition, std::int64_t offset) {
    if (out.topics.empty()) out.topics.push_back({.topic = "t", .topic_id = topic});
    out.topics[0].partitions.push_back(
        {.partition = partition, .fetch_offset = offset, .partition_max_bytes = 1 << 20});
  }
  void Forget(FetchRequest& out, const std::vector<std::int32_t>& partitions) {
    out.forgotten_topics_data.push_back({.topic = "t", .topic_id = topic});
    out.forgotten_topics_data[0].partitions = partitions;
  }
  void Commit(std::int32_t partition) { cluster.At(topic, partition).Commit(Slice::CopyOf("abc")); }

  static std::vector<std::int32_t> Told(const FetchResponse& response) {
    std::vector<std::int32_t> out;
    for (const auto& one : response.responses) {
      for (const auto& partition : one.partitions) out.push_back(partition.partition_index);
    }
    return out;
  }

  using Numbers = std::vector<std::int32_t>;
  FakeCluster cluster;
  Uuid topic;
};

TEST_F(FetchSessionTest, TellsOnlyWhatIsNew) {
  for (const std::int16_t version : {std::int16_t{7}, std::int16_t{12}, std::int16_t{18}}) {
    const auto whole = cluster.Call(Ask({0, 1, 2}), version);
    EXPECT_EQ(Told(whole), (Numbers{0, 1, 2}));
    const std::int32_t id = whole.session_id;
    ASSERT_GT(id, 0);
    const auto idle = cluster.Call(Ask({}, id, 1), version);
    EXPECT_EQ(idle.error_code, KafkaError::kNone);
    EXPECT_EQ(idle.session_id, id);
    EXPECT_EQ(Told(idle), Numbers{});
    Commit(1);
    EXPECT_EQ(Told(cluster.Call(Ask({}, id, 2), version)), Numbers{1});
    cluster.At(topic, 1).batches.clear();
  }
}

TEST_F(FetchSessionTest, AMovedLogStartIsNews) {
  const std::int32_t id = cluster.Call(Ask({0, 1}), 12).session_id;
  cluster.At(topic, 1).batches.resize(5);
  auto onwards = Ask({}, id, 1);
  AddPartition(onwards, 1, 5);
  cluster.Call(onwards, 12);
  EXPECT_EQ(Told(cluster.Call(Ask({}, id, 2), 12)), Numbers{});
  cluster.At(topic, 1).status.log_start_offset = 3;
  EXPECT_EQ(Told(cluster.Call(Ask({}, id, 3), 12)), Numbers{1});
  EXPECT_EQ(Told(cluster.Call(Ask({}, id, 4), 12)), Numbers{});
}

TEST_F(FetchSessionTest, AnErrorIsRepeatedAndItsEndIsTold) {
  const std::int32_t id = cluster.Call(Ask({0, 1}), 12).session_id;
  cluster.At(topic, 1).read_error = KafkaError::kKafkaStorageError;
  for (const std::int32_t epoch : {1, 2}) {
    const auto failed = cluster.Call(Ask({}, id, epoch), 12);
    ASSERT_EQ(Told(failed), Numbers{1});
    EXPECT_EQ(failed.responses[0].partitions[0].error_code, KafkaError::kKafkaStorageError);
  }
  cluster.At(topic, 1).read_error = KafkaError::kNone;
  const auto well = cluster.Call(Ask({}, id, 3), 12);
  ASSERT_EQ(Told(well), Numbers{1});
  EXPECT_EQ(well.responses[0].partitions[0].error_code, KafkaError::kNone);
}

// A consumer that is slower than its producers would else read the first partitions alone.
TEST_F(FetchSessionTest, PartitionsHaveTheirTurns) {
  for (const std::int32_t partition : {0, 1, 2, 3}) Commit(partition);
  const std::int32_t id = cluster.Call(Ask({0, 1, 2, 3}), 12).session_id;
  Numbers served;
  for (const std::int32_t epoch : {1, 2, 3, 4}) {
    auto request = Ask({}, id, epoch);
    request.max_bytes = 3;
    const auto answer = cluster.Call(request, 12);
    for (const auto& one : answer.responses) {
      for (const auto& partition : one.partitions) {
        if (partition.records && !partition.records->empty()) {
          served.push_back(partition.partition_index);
        }
      }
    }
  }
  EXPECT_EQ(served, (Numbers{0, 1, 2, 3}));
}

TEST_F(FetchSessionTest, WhatIsForgottenIsNotRead) {
  const std::int32_t id = cluster.Call(Ask({0, 1}), 13).session_id;
  auto request = Ask({2}, id, 1);
  Forget(request, {0});
  EXPECT_EQ(Told(cluster.Call(request, 13)), Numbers{2});
  Commit(0);
  Commit(1);
  EXPECT_EQ(Told(cluster.Call(Ask({}, id, 2), 13)), Numbers{1});
  auto last = Ask({}, id, 3);
  Forget(last, {1, 2});
  EXPECT_EQ(cluster.Call(last, 13).session_id, 0) << "nothing is left of it";
  EXPECT_EQ(cluster.Call(Ask({}, id, 4), 13).error_code, KafkaError::kFetchSessionIdNotFound);
}

TEST_F(FetchSessionTest, WrongNumbersHaveTheirCodes) {
  const std::int32_t id = cluster.Call(Ask({0}), 12).session_id;
  EXPECT_EQ(cluster.Call(Ask({}, id + 1, 1), 12).error_code, KafkaError::kFetchSessionIdNotFound);
  EXPECT_EQ(cluster.Call(Ask({}, id, 2), 12).error_code, KafkaError::kInvalidFetchSessionEpoch);
  EXPECT_EQ(cluster.Call(Ask({}, id, 1), 13).error_code, KafkaError::kFetchSessionTopicIdError);
  EXPECT_EQ(cluster.Call(Ask({}, id, 1), 12).error_code, KafkaError::kNone);
  cluster.peer.id = 2;
  EXPECT_EQ(cluster.Call(Ask({}, id, 2), 12).error_code, KafkaError::kFetchSessionIdNotFound)
      << "it belongs to another connection";
}

TEST_F(FetchSessionTest, EndsWhenAskedToAndWithItsConnection) {
  const auto& totals = *cluster.services.fetch_sessions;
  const std::int32_t first = cluster.Call(Ask({0, 1}), 12).session_id;
  EXPECT_EQ(cluster.Call(Ask({0}, first, -1), 12).session_id, 0);
  EXPECT_EQ(totals.sessions, 0u);
  const std::int32_t second = cluster.Call(Ask({0, 1}), 12).session_id;
  EXPECT_NE(cluster.Call(Ask({0}, second, 0), 12).session_id, second);
  EXPECT_EQ(totals.sessions, 1u);
  EXPECT_EQ(totals.partitions, 1u);
  cluster.dispatcher->OnClosed(cluster.peer);
  EXPECT_EQ(totals.sessions, 0u);
  EXPECT_EQ(totals.partitions, 0u);
}

TEST_F(FetchSessionTest, NoneIsOpenedForDoubledPartitionsOrBeyondTheBound) {
  auto& totals = *cluster.services.fetch_sessions;
  EXPECT_EQ(cluster.Call(Ask({0, 1, 0}), 12).session_id, 0);
  EXPECT_EQ(totals.partitions, 0u);
  totals.partitions = FetchSession::kPartitionsMax - 2;
  EXPECT_EQ(cluster.Call(Ask({0, 1, 2}), 12).session_id, 0);
  const std::int32_t id = cluster.Call(Ask({0, 1}), 12).session_id;
  EXPECT_GT(id, 0);
  EXPECT_EQ(cluster.Call(Ask({1}, id, 1), 12).error_code, KafkaError::kNone) << "it has that one";
  EXPECT_EQ(cluster.Call(Ask({2}, id, 2), 12).error_code, KafkaError::kFetchSessionIdNotFound);
  EXPECT_EQ(totals.partitions, FetchSession::kPartitionsMax - 2) << "its room is free again";
}

TEST_F(FetchSessionTest, NoneKeepsANameThatIsTooLongForATopic) {
  const std::string name(250, 'n');
  auto request = Ask({0});
  request.topics[0].topic = name;
  EXPECT_EQ(cluster.Call(request, 12).session_id, 0);
  request.session_id = cluster.Call(Ask({0}), 12).session_id;
  request.session_epoch = 1;
  EXPECT_EQ(cluster.Call(request, 12).error_code, KafkaError::kFetchSessionIdNotFound);
  EXPECT_EQ(cluster.services.fetch_sessions->partitions, 0u);
}

TEST_F(FetchSessionTest, ADeletedTopicHasKafkasCodes) {
  using enum KafkaError;
  using Errors = std::vector<KafkaError>;
  const auto errors = [&](const FetchRequest& request) {
    Errors out;
    const auto answer = cluster.Call(request, 13);
    for (const auto& each : answer.responses.at(0).partitions) out.push_back(each.error_code);
    return out;
  };
  const std::int32_t id = cluster.Call(Ask({0, 1, 2}), 13).session_id;
  cluster.ApplyRecord(metadata::TopicDeleted{.topic = topic, .epoch_floor = Term{21}});
  EXPECT_EQ(errors(Ask({}, id, 1)), Errors(3, kUnknownTopicOrPartition));
  const Uuid successor = cluster.AddTopic("t", 2);
  cluster.replicas.erase({successor, 1});
  EXPECT_EQ(errors(Ask({}, id, 2)),
            (Errors{kInconsistentTopicId, kNotLeaderOrFollower, kUnknownTopicOrPartition}));
  EXPECT_EQ(errors(Ask({0})), Errors{kUnknownTopicId}) << "a new session never knew the name";
}

}  // namespace
}  // namespace kronika::broker
