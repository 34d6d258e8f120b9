// Sessions of Fetch: what is left out, what is told again, whose turn it is, and how they end.
#include "broker/kafka/records/fetch_session.h"

#include <gtest/gtest.h>

#include <numeric>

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
  cluster.At(topic, 1).waiters().NotifyChanged();
  EXPECT_EQ(Told(cluster.Call(Ask({}, id, 3), 12)), Numbers{1});
  EXPECT_EQ(Told(cluster.Call(Ask({}, id, 4), 12)), Numbers{});
}

TEST_F(FetchSessionTest, AnErrorIsRepeatedAndItsEndIsTold) {
  const std::int32_t id = cluster.Call(Ask({0, 1}), 12).session_id;
  cluster.At(topic, 1).read_error = KafkaError::kKafkaStorageError;
  cluster.At(topic, 1).waiters().NotifyChanged();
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
  const raft::ReplicaId elsewhere{.broker = BrokerId{2}, .incarnation = metadata::kPlacedHere};
  const Uuid successor = cluster.AddTopic("t", 1);
  cluster.ApplyRecord(metadata::PartitionsAdded{
      .topic = successor,
      .partitions = {{.group = cluster.image->next_group, .replicas = {elsewhere}}}});
  EXPECT_EQ(errors(Ask({}, id, 2)),
            (Errors{kInconsistentTopicId, kNotLeaderOrFollower, kUnknownTopicOrPartition}));
  EXPECT_EQ(errors(Ask({0})), Errors{kUnknownTopicId}) << "a new session never knew the name";
}

// A session whose partitions are all idle.
class FetchReadinessTest : public FetchSessionTest {
 protected:
  void SetUp() override {
    cluster.SetMetadataVersion(metadata::kFormatVersion);
    cluster.services.settings.reads_in_rack = true;
    cluster.dispatcher = std::make_unique<Dispatcher>(cluster.services);
  }
  void Open(std::int32_t partitions) {
    topic = cluster.AddTopic("t", partitions);
    Numbers all(static_cast<std::size_t>(partitions));
    std::iota(all.begin(), all.end(), 0);
    next = Ask(all);
    next.max_wait_ms = 0;
    next.session_id = Fetch().session_id;
    ASSERT_GT(next.session_id, 0);
    TakeReads();
  }
  std::size_t Send() {
    const std::size_t sent = cluster.Send(next, 12);
    ++next.session_epoch;
    next.topics.clear();
    next.forgotten_topics_data.clear();
    return sent;
  }
  FetchResponse Await(std::size_t sent) {
    cluster.scheduler.RunUntilTrue([&] { return cluster.outcomes[sent].has_value(); },
                                   std::chrono::seconds(1));
    return cluster.Answer<FetchRequest>(sent, 12);
  }
  FetchResponse Fetch() { return Await(Send()); }
  FetchResponse::Partition FetchFirst() { return Fetch().responses.at(0).partitions.at(0); }
  std::size_t TakeReads() {
    std::size_t out = 0;
    for (auto& [key, replica] : cluster.replicas) out += std::exchange(replica->reads, {}).size();
    return out;
  }

  FetchRequest next;
};

TEST_F(FetchReadinessTest, OnlyChangedPartitionsAreReadAndOneResponseHasThemAll) {
  Open(20'000);
  cluster.AddTopic("unrelated", 1);
  next.max_wait_ms = 10'000;
  const std::size_t parked = Send();
  EXPECT_FALSE(cluster.outcomes[parked]);
  for (std::int32_t number = 0; number < 20'000; number += 1000) Commit(number);
  const Numbers told = Told(Await(parked));
  EXPECT_EQ(told.size(), 20U);
  EXPECT_EQ(TakeReads(), 20U);
  for (const std::int32_t number : told) AddPartition(next, number, 1);
  next.max_wait_ms = 0;
  EXPECT_EQ(Told(Fetch()), Numbers{});
  EXPECT_EQ(TakeReads(), 0U);
  cluster.scheduler.RunFor(FetchSession::kRecheckPeriod);
  Fetch();
  EXPECT_EQ(TakeReads(), std::size_t{FetchSession::kRechecksPerFetchMax});
}

TEST_F(FetchReadinessTest, ASeekOrAnotherLeaderEpoch) {
  Open(1);
  Commit(0);
  const auto catch_up = [&] {
    AddPartition(next, 0, 1);
    Fetch();
    EXPECT_EQ(Told(Fetch()), Numbers{});
  };
  catch_up();
  AddPartition(next, 0, 0);
  EXPECT_EQ(TotalSize(FetchFirst().records.value()), 3U);
  catch_up();
  AddPartition(next, 0, 2);
  EXPECT_EQ(FetchFirst().error_code, KafkaError::kOffsetOutOfRange);
  catch_up();
  AddPartition(next, 0, 1);
  next.topics[0].partitions[0].current_leader_epoch = 4;
  EXPECT_EQ(FetchFirst().error_code, KafkaError::kFencedLeaderEpoch);
}

TEST_F(FetchReadinessTest, TheLastStableOffsetOrAnotherIsolation) {
  Open(2);
  next.isolation_level = 1;
  Fetch();
  for (const std::int32_t number : {0, 1}) {
    cluster.At(topic, number).unstable_from = 0;
    Commit(number);
  }
  EXPECT_EQ(FetchFirst().high_watermark, 1);
  TakeReads();
  cluster.At(topic, 1).unstable_from.reset();
  cluster.At(topic, 1).waiters().NotifyStableMoved();
  EXPECT_EQ(Told(Fetch()), Numbers{1});
  EXPECT_EQ(TakeReads(), 1U);
  next.isolation_level = 0;
  EXPECT_EQ(Told(Fetch()), (Numbers{0, 1}));
}

TEST_F(FetchReadinessTest, AReplacedReplicaOrLostLeadership) {
  Open(2);
  cluster.replicas[{topic, 1}] = std::make_unique<FakePartition>();
  EXPECT_EQ(Told(Fetch()), Numbers{});
  next.max_wait_ms = 10'000;
  const std::size_t parked = Send();
  cluster.At(topic, 1).status = {};
  cluster.At(topic, 1).waiters().NotifyChanged();
  EXPECT_EQ(Told(Await(parked)), Numbers{1});
  EXPECT_EQ(FetchFirst().error_code, KafkaError::kNotLeaderOrFollower);
}

TEST_F(FetchReadinessTest, ARecreatedTopic) {
  Open(2);
  cluster.ApplyRecord(metadata::TopicDeleted{.topic = topic, .epoch_floor = Term{21}});
  topic = cluster.AddTopic("t", 2);
  Commit(1);
  EXPECT_EQ(Told(Fetch()), Numbers{1});
}

TEST_F(FetchReadinessTest, ALostRight) {
  Open(1);
  cluster.ApplyRecord(metadata::ConfigSet{.scope = metadata::ConfigScope::kBroker,
                                          .subject = "",
                                          .name = std::string(metadata::kRightsConfig),
                                          .value = "enforce"});
  EXPECT_EQ(FetchFirst().error_code, KafkaError::kTopicAuthorizationFailed);
  EXPECT_FALSE(cluster.HasWaitingFetch(topic, 0));
}

TEST_F(FetchReadinessTest, TheRollingRecheckFindsAPreferredReplica) {
  Open(3);
  next.rack_id = "rack2";
  Fetch();
  for (auto& [key, replica] : cluster.replicas) replica->level = {BrokerId{1}, BrokerId{2}};
  for (const Numbers& redirected : {Numbers{}, Numbers{0}, Numbers{0, 1}, Numbers{0, 1, 2}}) {
    EXPECT_EQ(Told(Fetch()), redirected);
    cluster.scheduler.RunFor(FetchSession::kRecheckPeriod / 3);
  }
}

TEST_F(FetchReadinessTest, ChangesDuringASlowReadAreKept) {
  Open(2);
  FakePartition& slow = cluster.At(topic, 1);
  slow.hold_reads = true;
  cluster.At(topic, 0).waiters().NotifyChanged();
  Commit(1);
  const std::size_t first = Send();
  Forget(next, {1});
  EXPECT_EQ(Told(Fetch()), Numbers{}) << "a pipelined request";
  Commit(0);
  std::exchange(slow.held_reads, {}).at(0).second({.high_watermark = 1});
  EXPECT_EQ(Told(Await(first)), Numbers{});
  EXPECT_EQ(Told(Fetch()), Numbers{0});
  EXPECT_FALSE(cluster.HasWaitingFetch(topic, 1));
}

TEST_F(FetchReadinessTest, FurtherTopicsCountTowardsTheBound) {
  Open(1);
  auto& totals = *cluster.services.fetch_sessions;
  totals.partitions = FetchSession::kPartitionsMax - 3;
  next.topics.push_back({.topic = "u", .partitions = {{.partition = 0}}});
  EXPECT_EQ(Fetch().error_code, KafkaError::kNone);
  next.topics.push_back({.topic = "v", .partitions = {{.partition = 0}}});
  EXPECT_EQ(Fetch().error_code, KafkaError::kFetchSessionIdNotFound);
  EXPECT_EQ(totals.further_topics, 0U);
}

}  // namespace
}  // namespace kronika::broker
