// Producers that are faster than their partition commits wait, in order, instead of being refused.
#include <gtest/gtest.h>

#include <algorithm>
#include <string>
#include <vector>

#include "tests/unit/broker/partition/replica_world.h"

namespace kronika::broker {
namespace {

class Overload : public ReplicaTest {
 protected:
  struct Sender {
    std::uint64_t connection = 1;
    std::int32_t timeout_ms = 30'000;
    std::size_t bytes = 1;
    Acks acks = Acks::kAll;
  };
  Answered SendBatch(const Sender& sender) {
    wal::RecordBuilder builder({.codec = wal::Codec::kNone});
    const std::string value(sender.bytes, 'v');
    builder.Add({.value = value});
    auto result = std::make_shared<std::optional<AppendResult>>();
    partition_->Append({.batch = builder.Build(),
                        .acks = sender.acks,
                        .produce_version = 9,
                        .timeout_ms = sender.timeout_ms,
                        .connection = sender.connection},
                       [result](AppendResult answer) { *result = std::move(answer); });
    return result;
  }
  void CommitAll() { Acknowledge(kSecond, group_->status().last.value); }
};

TEST_F(Overload, ABurstBeyondTheWindowWaitsUntilACommitWakesIt) {
  Lead(1);
  std::vector<Answered> burst;
  for (std::uint64_t i = 0; i < 100; ++i)
    burst.push_back(SendBatch({.connection = i, .bytes = 900'000}));
  scheduler_.RunFor(std::chrono::milliseconds(5010));
  EXPECT_TRUE(std::ranges::none_of(burst, [](const Answered& each) { return each->has_value(); }));
  EXPECT_LT(group_->status().last.value, 80U) << "the window holds";
  CommitAll();
  EXPECT_EQ(group_->status().last.value, 101U);
  CommitAll();
  scheduler_.RunFor(std::chrono::seconds(1));
  for (std::int64_t offset = 0; const Answered& each : burst)
    EXPECT_EQ(each->value().base_offset, offset++);
}

TEST_F(Overload, ARetryThatWaitsForRoomClosesTheGapBehindIt) {
  Lead(1);
  Produce(0);
  const auto early = Produce(2);
  store_.SetRoom(0);
  Produce(1);
  Answer({.type = raft::MessageType::kHeartbeatResponse,
          .from = kSecond,
          .log_index = Index{2},
          .hint_index = Index{2},
          .read_context = asked_});
  store_.SetRoom(SIZE_MAX);
  scheduler_.RunFor(std::chrono::milliseconds(500));
  CommitAll();
  EXPECT_EQ(early->value().error, KafkaError::kNone);
  EXPECT_EQ(early->value().base_offset, 2);
}

TEST_F(Overload, ABatchThatExpiresIsNotOvertakenByItsConnection) {
  Lead(1);
  store_.SetRoom(0);
  const auto patient = SendBatch({.connection = 2});
  const auto first = SendBatch({.timeout_ms = 2000});
  scheduler_.RunFor(std::chrono::milliseconds(1900));
  EXPECT_FALSE(*first);
  const auto second = SendBatch({.timeout_ms = 2000});
  const auto stranger = SendBatch({.connection = 3});
  scheduler_.RunFor(std::chrono::milliseconds(400));
  store_.SetRoom(SIZE_MAX);
  Run();
  CommitAll();
  EXPECT_EQ(first->value().error, KafkaError::kNotEnoughReplicas);
  EXPECT_EQ(second->value().error, KafkaError::kNotEnoughReplicas);
  EXPECT_EQ(patient->value().base_offset, 0);
  EXPECT_EQ(stranger->value().base_offset, 1);
}

TEST_F(Overload, WithoutAMajorityInSyncABatchWaitsOnlyASecond) {
  disks_are_full_ = true;
  Lead(1);
  store_.SetRoom(0);
  const auto batch = SendBatch({.acks = Acks::kLeader});
  EXPECT_FALSE(*batch);
  scheduler_.RunFor(std::chrono::milliseconds(1300));
  EXPECT_EQ(batch->value().error, KafkaError::kNotEnoughReplicas);
}

TEST_F(Overload, AMarkerKeepsItsPlaceBehindWaitingBatches) {
  Lead(1);
  store_.SetRoom(0);
  SendBatch({});
  std::optional<KafkaError> marked;
  partition_->AppendMarker({.producer_id = 7, .producer_epoch = 0},
                           [&marked](const AppendResult& result) { marked = result.error; });
  scheduler_.RunFor(std::chrono::seconds(20));
  store_.SetRoom(SIZE_MAX);
  Run();
  CommitAll();
  EXPECT_EQ(marked, KafkaError::kNone);
}

TEST_F(Overload, TheReserveIsOnlyForALeaderWithAQuorum) {
  Lead(1);
  admission_.AddUncommitted(SIZE_MAX / 5 * 4);  // by other partitions
  SendBatch({});
  scheduler_.RunFor(std::chrono::seconds(2));
  EXPECT_EQ(group_->status().last.value, 1U);
  Answer({.type = raft::MessageType::kHeartbeatResponse,
          .from = kSecond,
          .log_index = Index{1},
          .hint_index = Index{1},
          .read_context = asked_});
  EXPECT_EQ(group_->status().last.value, 2U);
}

TEST_F(Overload, FreedRoomGoesToTheLongestWaitingAndCostsOneFailedTry) {
  JournalWaiters waiters(loop_);
  std::vector<int> tried;
  for (int leader = 0; leader < 10'000; ++leader) {
    waiters.Add([&tried, leader] {
      tried.push_back(leader);
      return leader < 2;
    });
  }
  waiters.Wake();
  scheduler_.RunFor(std::chrono::milliseconds(1));
  EXPECT_EQ(tried, (std::vector{0, 1, 2}));
  EXPECT_TRUE(waiters.others_are_first());
}

TEST_F(Overload, ALeaderThatNeverFitsHoldsUpTheOthersForOneTurn) {
  JournalWaiters waiters(loop_);
  bool served = false;
  waiters.Add([] { return false; });
  waiters.Add([&served] { return served = true; });
  scheduler_.RunFor(JournalWaiters::kTurn / 2);
  EXPECT_FALSE(served);
  scheduler_.RunFor(JournalWaiters::kTurn);
  EXPECT_TRUE(served);
}

}  // namespace
}  // namespace kronika::broker
