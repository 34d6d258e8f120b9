// Fetch: limits, waiting without polling, errors and leaders, and the end of the connection.
#include "proto/kafka/fetch.h"

#include <gtest/gtest.h>

#include "tests/unit/broker/kafka/api/fake_cluster.h"

namespace kronika::broker {
namespace {

using kafka::FetchRequest;
using kafka::FetchResponse;

struct Part {
  std::string_view topic;
  std::int32_t partition = 0;
  std::int64_t offset = 0;
  std::int32_t bytes_max = 1 << 20;
  std::int32_t leader_epoch = -1;
};

struct Limits {
  std::int32_t wait_ms = 500;
  std::int32_t bytes_min = 1;
  std::int32_t bytes_max = 50 << 20;
};

class FetchTest : public testing::Test {
 protected:
  void SetUp() override { topic = cluster.AddTopic("t", 3); }

  FetchRequest MakeRequest(std::vector<Part> parts, Limits limits = {}) {
    FetchRequest out;
    out.max_wait_ms = limits.wait_ms;
    out.min_bytes = limits.bytes_min;
    out.max_bytes = limits.bytes_max;
    for (const auto& part : parts) {
      if (out.topics.empty() || out.topics.back().topic != part.topic) {
        out.topics.emplace_back().topic = part.topic;
        const auto known = cluster.image->FindTopic(part.topic);
        if (known != nullptr) out.topics.back().topic_id = known->id;
      }
      auto& asked = out.topics.back().partitions.emplace_back();
      asked.partition = part.partition;
      asked.fetch_offset = part.offset;
      asked.partition_max_bytes = part.bytes_max;
      asked.current_leader_epoch = part.leader_epoch;
    }
    return out;
  }
  void Fill(std::int32_t partition, int batches, std::size_t bytes = 100) {
    for (int i = 0; i < batches; ++i) {
      cluster.At(topic, partition)
          .Commit(Slice::CopyOf(std::string(bytes, static_cast<char>('a' + i))));
    }
  }
  static std::size_t BytesOf(const FetchResponse::Partition& part) {
    return part.records ? TotalSize(*part.records) : 0;
  }
  bool IsAnswered(std::size_t position) { return cluster.outcomes[position].has_value(); }
  void Run(int milliseconds) { cluster.scheduler.RunFor(std::chrono::milliseconds(milliseconds)); }

  FakeCluster cluster;
  Uuid topic;
};

TEST_F(FetchTest, ReadsInEveryVersion) {
  Fill(1, 3);
  for (std::int16_t version = 4; version <= 17; ++version) {
    const auto response = cluster.Call(MakeRequest({{"t", 1, 1}}), version);
    ASSERT_EQ(response.responses.size(), 1u) << version;
    const auto& part = response.responses[0].partitions.at(0);
    EXPECT_EQ(part.error_code, KafkaError::kNone);
    EXPECT_EQ(part.partition_index, 1);
    EXPECT_EQ(part.high_watermark, 3);
    EXPECT_EQ(BytesOf(part), 200u);
    EXPECT_EQ(part.aborted_transactions, std::nullopt);
    EXPECT_EQ(response.session_id, 0);
    if (version >= 13) {
      EXPECT_EQ(response.responses[0].topic_id, topic);
    } else {
      EXPECT_EQ(response.responses[0].topic, "t");
    }
  }
}

TEST_F(FetchTest, LimitsTheAnswerButGivesTheFirstBatchWhole) {
  Fill(0, 3, 100);
  Fill(1, 3, 100);
  const auto one = cluster.Call(MakeRequest({{"t", 0, 0, 10}, {"t", 1, 0, 10}}), 11);
  EXPECT_EQ(BytesOf(one.responses[0].partitions[0]), 100u) << "larger than any limit, and whole";
  EXPECT_EQ(BytesOf(one.responses[0].partitions[1]), 0u);
  EXPECT_EQ(one.responses[0].partitions[1].high_watermark, 3);
  const auto all = cluster.Call(MakeRequest({{"t", 0}, {"t", 1}}, {.bytes_max = 450}), 11);
  EXPECT_EQ(BytesOf(all.responses[0].partitions[0]), 100u);
  EXPECT_EQ(BytesOf(all.responses[0].partitions[1]), 300u) << "it was passed over, and is first";
}

TEST_F(FetchTest, BacklogsTakeTurnsAtTheLargerPartOfTheLimit) {
  Fill(0, 9);
  Fill(1, 9);
  const auto request = MakeRequest({{"t", 0, 0, 300}, {"t", 1, 0, 300}}, {.bytes_max = 400});
  for (const std::size_t bytes : {300U, 100U, 300U})
    EXPECT_EQ(BytesOf(cluster.Call(request, 11).responses[0].partitions[0]), bytes);
}

TEST_F(FetchTest, IsWokenByAnAppend) {
  const auto position = cluster.Send(MakeRequest({{"t", 0}, {"t", 1}}), 11);
  Run(100);
  EXPECT_FALSE(IsAnswered(position));
  Fill(1, 1);
  Run(1);
  ASSERT_TRUE(IsAnswered(position));
  EXPECT_EQ(BytesOf(cluster.Answer<FetchRequest>(position, 11).responses[0].partitions[1]), 100u);
  EXPECT_FALSE(cluster.HasWaitingFetch(topic, 0));
}

// Seen to fail when each wake-up reads: the count of reads grows with the appends.
TEST_F(FetchTest, WaitsForTheMinimumWithoutReading) {
  const auto position = cluster.Send(MakeRequest({{"t", 0}}, {.bytes_min = 350}), 11);
  for (int i = 0; i < 3; ++i) {
    Fill(0, 1);
    Run(10);
    EXPECT_FALSE(IsAnswered(position));
  }
  EXPECT_EQ(cluster.At(topic, 0).reads.size(), 1u);
  Fill(0, 1);
  Run(1);
  ASSERT_TRUE(IsAnswered(position));
  EXPECT_EQ(BytesOf(cluster.Answer<FetchRequest>(position, 11).responses[0].partitions[0]), 400u);
  EXPECT_EQ(cluster.At(topic, 0).reads.size(), 2u);
}

TEST_F(FetchTest, AnswersWhatThereIsWhenTheTimeIsOver) {
  Fill(0, 1);
  const auto position =
      cluster.Send(MakeRequest({{"t", 0}}, {.wait_ms = 200, .bytes_min = 1000}), 11);
  Run(199);
  EXPECT_FALSE(IsAnswered(position));
  Fill(0, 1);
  Run(2);
  ASSERT_TRUE(IsAnswered(position));
  EXPECT_EQ(BytesOf(cluster.Answer<FetchRequest>(position, 11).responses[0].partitions[0]), 200u);
}

TEST_F(FetchTest, DoesNotWaitWhenToldNotTo) {
  const auto position = cluster.Send(MakeRequest({{"t", 0}}, {.wait_ms = 0}), 11);
  EXPECT_TRUE(IsAnswered(position));
}

TEST_F(FetchTest, DoesNotMissWhatIsAppendedWhileItReads) {
  auto& partition = cluster.At(topic, 0);
  partition.hold_reads = true;
  const auto position = cluster.Send(MakeRequest({{"t", 0}}), 11);
  Fill(0, 1);
  partition.hold_reads = false;
  partition.held_reads[0].second({.high_watermark = 0});  // what it saw before the append
  Run(1);
  ASSERT_TRUE(IsAnswered(position));
  EXPECT_EQ(BytesOf(cluster.Answer<FetchRequest>(position, 11).responses[0].partitions[0]), 100u);
}

TEST_F(FetchTest, ReadsThatCompleteLaterKeepTheirOrder) {
  Fill(0, 1);
  Fill(1, 1);
  cluster.At(topic, 0).hold_reads = true;
  const auto position = cluster.Send(MakeRequest({{"t", 0}, {"t", 1}}), 11);
  EXPECT_FALSE(IsAnswered(position));
  auto held = std::move(cluster.At(topic, 0).held_reads[0]);
  held.second({.high_watermark = 1, .records = {Slice::CopyOf("first")}});
  ASSERT_TRUE(IsAnswered(position));
  const auto parts = cluster.Answer<FetchRequest>(position, 11).responses[0].partitions;
  EXPECT_EQ(BytesOf(parts[0]), 5u);
  EXPECT_EQ(BytesOf(parts[1]), 100u);
  EXPECT_FALSE(cluster.At(topic, 1).reads.at(0).first_batch_whole);
}

TEST_F(FetchTest, ASlowDiskEndsTheReadingOnceThereAreRecords) {
  Fill(1, 1);
  Fill(2, 1);
  for (const std::int32_t number : {0, 1, 2}) cluster.At(topic, number).hold_reads = true;
  const auto position = cluster.Send(MakeRequest({{"t", 0}, {"t", 1}, {"t", 2}}), 11);
  for (const std::int32_t number : {1, 2}) cluster.At(topic, number).hold_reads = false;
  Run(5001);
  auto held = std::move(cluster.At(topic, 0).held_reads[0]);
  held.second({});
  ASSERT_TRUE(IsAnswered(position));
  const auto parts = cluster.Answer<FetchRequest>(position, 11).responses[0].partitions;
  EXPECT_EQ(BytesOf(parts[1]), 100U);
  EXPECT_EQ(BytesOf(parts[2]), 0U);
  EXPECT_EQ(parts[2].high_watermark, 1);
}

TEST_F(FetchTest, ErrorsAreAnsweredAtOnce) {
  cluster.replicas.erase({topic, 2});
  const auto response =
      cluster.Call(MakeRequest({{"t", 0, 5}, {"t", 1, 0, 1000, 4}, {"t", 2}, {"t", 7}, {"nope", 0}},
                               {.wait_ms = 100'000}),
                   12);
  const auto& parts = response.responses[0].partitions;
  EXPECT_EQ(parts[0].error_code, KafkaError::kOffsetOutOfRange);
  EXPECT_EQ(parts[1].error_code, KafkaError::kFencedLeaderEpoch);
  EXPECT_EQ(parts[2].error_code, KafkaError::kNotLeaderOrFollower);
  EXPECT_EQ(parts[3].error_code, KafkaError::kUnknownTopicOrPartition);
  EXPECT_EQ(response.responses[1].partitions[0].error_code, KafkaError::kUnknownTopicOrPartition);
}

// A consumer of a topic that was deleted would else ask again and again, as fast as it is answered.
TEST_F(FetchTest, WhatDoesNotExistIsToldWithTheRest) {
  const auto position = cluster.Send(MakeRequest({{"t", 0}, {"t", 7}, {"nope", 0}}), 12);
  Run(400);
  EXPECT_FALSE(IsAnswered(position));
  Fill(0, 1);
  Run(1);
  ASSERT_TRUE(IsAnswered(position));
  const auto answer = cluster.Answer<FetchRequest>(position, 12);
  EXPECT_EQ(BytesOf(answer.responses[0].partitions[0]), 100u);
  EXPECT_EQ(answer.responses[0].partitions[1].error_code, KafkaError::kUnknownTopicOrPartition);
  EXPECT_EQ(answer.responses[1].partitions[0].error_code, KafkaError::kUnknownTopicOrPartition);
  EXPECT_TRUE(IsAnswered(cluster.Send(MakeRequest({{"nope", 0}}), 12))) << "nothing to wait for";
}

TEST_F(FetchTest, UnknownIdsAndNewerEpochs) {
  auto request = MakeRequest({{"t", 0, 0, 1000, 6}});
  EXPECT_EQ(cluster.Call(request, 13).responses[0].partitions[0].error_code,
            KafkaError::kUnknownLeaderEpoch);
  request.topics[0].topic_id.bytes[5] = 1;
  EXPECT_EQ(cluster.Call(request, 13).responses[0].partitions[0].error_code,
            KafkaError::kUnknownTopicId);
}

// From version 11 on any readable replica answers up to its high watermark; before, the leader
// alone.
TEST_F(FetchTest, FollowersAnswerFromVersion11On) {
  Fill(0, 1);
  cluster.At(topic, 0).status.leads = false;
  EXPECT_EQ(cluster.Call(MakeRequest({{"t", 0}}), 10).responses[0].partitions[0].error_code,
            KafkaError::kNotLeaderOrFollower);
  EXPECT_EQ(BytesOf(cluster.Call(MakeRequest({{"t", 0}}), 11).responses[0].partitions[0]), 100u);
  cluster.At(topic, 0).status.readable = false;
  EXPECT_EQ(cluster.Call(MakeRequest({{"t", 0}}), 11).responses[0].partitions[0].error_code,
            KafkaError::kNotLeaderOrFollower);
}

TEST_F(FetchTest, HintsWhoLeadsFromVersion16On) {
  cluster.replicas.erase({topic, 0});
  cluster.led[{topic, 0}] = {.leader = BrokerId{2}, .leader_epoch = 11};
  const auto hinted = cluster.Call(MakeRequest({{"t", 0}}), 16);
  EXPECT_EQ(hinted.responses[0].partitions[0].current_leader.leader_id, 2);
  ASSERT_EQ(hinted.node_endpoints.size(), 1u);
  EXPECT_EQ(hinted.node_endpoints[0].port, 9093);
  EXPECT_EQ(
      cluster.Call(MakeRequest({{"t", 0}}), 15).responses[0].partitions[0].current_leader.leader_id,
      -1);
}

TEST_F(FetchTest, StorageErrorsHaveAnOlderName) {
  cluster.At(topic, 0).read_error = KafkaError::kKafkaStorageError;
  EXPECT_EQ(cluster.Call(MakeRequest({{"t", 0}}), 5).responses[0].partitions[0].error_code,
            KafkaError::kNotLeaderOrFollower);
  EXPECT_EQ(cluster.Call(MakeRequest({{"t", 0}}), 6).responses[0].partitions[0].error_code,
            KafkaError::kKafkaStorageError);
}

TEST_F(FetchTest, AChangeWakesAndAnswers) {
  const auto position = cluster.Send(MakeRequest({{"t", 0}}), 10);
  cluster.At(topic, 0).status.leads = false;
  cluster.At(topic, 0).waiters().NotifyChanged();
  Run(1);
  ASSERT_TRUE(IsAnswered(position));
  EXPECT_EQ(cluster.Answer<FetchRequest>(position, 10).responses[0].partitions[0].error_code,
            KafkaError::kNotLeaderOrFollower);
}

TEST_F(FetchTest, ThePartitionIsRemovedWhileItIsWaitedFor) {
  const auto position = cluster.Send(MakeRequest({{"t", 0}}), 11);
  cluster.replicas.erase({topic, 0});
  Run(1);
  ASSERT_TRUE(IsAnswered(position));
  EXPECT_EQ(cluster.Answer<FetchRequest>(position, 11).responses[0].partitions[0].error_code,
            KafkaError::kNotLeaderOrFollower);
}

// Seen to fail without the place in the connection's list: the fetch stays until its time is over.
TEST_F(FetchTest, EndsWithItsConnection) {
  const auto position = cluster.Send(MakeRequest({{"t", 0}}, {.wait_ms = 1'000'000}), 11);
  Run(1);
  const auto pending = cluster.scheduler.pending();
  EXPECT_TRUE(cluster.HasWaitingFetch(topic, 0));
  cluster.dispatcher->OnClosed(cluster.peer);
  EXPECT_FALSE(cluster.HasWaitingFetch(topic, 0));
  EXPECT_LT(cluster.scheduler.pending(), pending);
  Fill(0, 1);
  Run(1);
  EXPECT_FALSE(IsAnswered(position));
}

TEST_F(FetchTest, DoesNotWaitOnAConnectionThatEndedDuringTheRead) {
  FakePartition& partition = cluster.At(topic, 0);
  partition.hold_reads = true;
  cluster.Send(MakeRequest({{"t", 0}}, {.wait_ms = 1'000'000}), 11);
  cluster.dispatcher->OnClosed(cluster.peer);
  const auto pending = cluster.scheduler.pending();
  partition.held_reads.front().second({.high_watermark = 0});
  EXPECT_FALSE(cluster.HasWaitingFetch(topic, 0));
  EXPECT_EQ(cluster.scheduler.pending(), pending);
}

TEST_F(FetchTest, AnswersWhatThereIsWhenMemoryIsShort) {
  Fill(0, 1);
  const auto position =
      cluster.Send(MakeRequest({{"t", 0}}, {.wait_ms = 1'000'000, .bytes_min = 1000}), 11);
  Run(1);
  ASSERT_FALSE(IsAnswered(position));
  cluster.dispatcher->OnHurry(cluster.peer);
  EXPECT_FALSE(IsAnswered(position)) << "not from inside";
  Run(1);
  ASSERT_TRUE(IsAnswered(position));
  EXPECT_EQ(BytesOf(cluster.Answer<FetchRequest>(position, 11).responses[0].partitions[0]), 100u);
}

// KIP-392: with `replica.selector.class`, a leader names the replica in the consumer's rack.
TEST_F(FetchTest, ALeaderSendsToTheConsumersRack) {
  Fill(0, 2);
  cluster.At(topic, 0).level = {BrokerId{1}, BrokerId{2}};
  const auto nearer = [&](std::string_view rack, std::int64_t offset) {
    auto request = MakeRequest({{"t", 0, offset}}, {.wait_ms = 0});
    request.rack_id = rack;
    return cluster.Call(request, 12).responses[0].partitions[0];
  };
  EXPECT_EQ(nearer("rack2", 1).preferred_read_replica, -1) << "nobody asked for it";
  cluster.services.settings.reads_in_rack = true;
  cluster.dispatcher = std::make_unique<Dispatcher>(cluster.services);
  const auto elsewhere = nearer("rack2", 1);
  EXPECT_EQ(elsewhere.preferred_read_replica, 2);
  EXPECT_EQ(elsewhere.high_watermark, 2);
  EXPECT_EQ(BytesOf(elsewhere), 0u);
  for (const std::string_view rack : {"rack1", "nowhere", ""}) {
    EXPECT_EQ(nearer(rack, 1).preferred_read_replica, -1) << rack;
    EXPECT_EQ(BytesOf(nearer(rack, 1)), 100u);
  }
  EXPECT_EQ(nearer("rack2", 7).error_code, KafkaError::kOffsetOutOfRange);
  cluster.down.insert(BrokerId{2});
  EXPECT_EQ(nearer("rack2", 1).preferred_read_replica, -1);
}

// A consumer that was sent to a follower can know of more than that one has heard of.
TEST_F(FetchTest, AFollowerIsGivenTheTimeToHearOfTheOffset) {
  auto& follower = cluster.At(topic, 0);
  follower.status.leads = false;
  follower.read_error = KafkaError::kOffsetNotAvailable;
  const auto position = cluster.Send(MakeRequest({{"t", 0}}), 11);
  Run(100);
  ASSERT_FALSE(IsAnswered(position));
  follower.read_error = KafkaError::kNone;
  Fill(0, 1);
  Run(1);
  ASSERT_TRUE(IsAnswered(position));
  EXPECT_EQ(BytesOf(cluster.Answer<FetchRequest>(position, 11).responses[0].partitions[0]), 100u);
  follower.read_error = KafkaError::kOffsetNotAvailable;
  EXPECT_EQ(cluster.Call(MakeRequest({{"t", 0}}), 11).responses[0].partitions[0].error_code,
            KafkaError::kOffsetNotAvailable);
}

TEST_F(FetchTest, ReadCommittedTellsNoAbortedTransactions) {
  Fill(0, 1);
  auto request = MakeRequest({{"t", 0}});
  request.isolation_level = 1;
  const auto part = cluster.Call(request, 11).responses[0].partitions[0];
  ASSERT_TRUE(part.aborted_transactions.has_value());
  EXPECT_TRUE(part.aborted_transactions->empty());
  EXPECT_EQ(part.last_stable_offset, 1);
}

// The marker is smaller than the minimum; what it lets be read is not.
TEST_F(FetchTest, ReadCommittedSleepsUntilTheTransactionEnds) {
  FakePartition& partition = cluster.At(topic, 0);
  auto request = MakeRequest({{"t", 0}}, {.bytes_min = 200});
  const auto uncommitted = cluster.Send(request, 11);
  request.isolation_level = 1;
  const auto committed = cluster.Send(request, 11);
  partition.unstable_from = 0;
  Fill(0, 3);
  Run(10);
  EXPECT_TRUE(IsAnswered(uncommitted));
  EXPECT_FALSE(IsAnswered(committed));
  EXPECT_EQ(partition.reads.size(), 3u) << "only the other one read again";
  partition.unstable_from.reset();
  partition.aborted = {{.producer_id = 7, .first_offset = 1}};
  Fill(0, 1, 10);
  partition.waiters().NotifyStableMoved();
  Run(10);
  ASSERT_TRUE(IsAnswered(committed));
  const auto part = cluster.Answer<FetchRequest>(committed, 11).responses[0].partitions[0];
  EXPECT_EQ(BytesOf(part), 310u);
  EXPECT_EQ(part.aborted_transactions.value().at(0).producer_id, 7);
  EXPECT_EQ(part.aborted_transactions.value().at(0).first_offset, 1);
}

TEST_F(FetchTest, AnEmptyRequestIsAnsweredAtOnce) {
  EXPECT_TRUE(cluster.Call(MakeRequest({}), 11).responses.empty());
}

}  // namespace
}  // namespace kronika::broker
