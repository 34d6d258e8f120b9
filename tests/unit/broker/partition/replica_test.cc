// Replica: when a producer is answered, and what a damaged entry does. One leader over fakes;
// the test speaks for its followers.
#include "broker/partition/replica.h"

#include <gtest/gtest.h>

#include "broker/partition/isr.h"
#include "broker/partition/log_failure.h"
#include "tests/unit/broker/partition/replica_world.h"
#include "wal/recompress.h"

namespace kronika::broker {
namespace {

// The batch is committed, and on fewer replicas than acks=-1 promises (SAFETY C9): its retry must
// not be told more than itself.
TEST_F(ReplicaTest, ARetryWaitsForMinInsyncReplicasAsItsBatchDoes) {
  Lead(3);
  const auto first = Produce();
  Acknowledge(kSecond, 2);
  ASSERT_EQ(partition_->Status().high_watermark, 1);
  EXPECT_FALSE(first->has_value());
  const auto retry = Produce();
  EXPECT_FALSE(retry->has_value());
  Acknowledge(kThird, 2);
  ASSERT_TRUE(first->has_value());
  ASSERT_TRUE(retry->has_value());
  EXPECT_EQ((*retry)->error, KafkaError::kNone);
  EXPECT_EQ((*retry)->base_offset, 0);
}

TEST_F(ReplicaTest, OneReplicaTooFewInSyncRefusesABatchBeforeItsAppend) {
  Lead(4);  // of three
  const auto refused = Produce();
  ASSERT_TRUE(refused->has_value());
  EXPECT_EQ((*refused)->error, KafkaError::kNotEnoughReplicas);
}

TEST_F(ReplicaTest, AFollowerIsInSyncAgainWithTheAcknowledgementThatLevelsIt) {
  const auto in_sync = [&] { return leader_states_.Find(kGroup)->isr; };
  Lead(3);
  for (std::uint64_t tick = 0; tick <= kPresumedTicks; ++tick) {
    group_->Tick(tick);
    Acknowledge(kSecond, 1);
  }
  machine_->OnTimer();
  ASSERT_EQ(in_sync(), (std::vector{kSelf.broker, kSecond.broker}));
  Acknowledge(kThird, 0);
  EXPECT_EQ(Produce()->value().error, KafkaError::kNotEnoughReplicas);
  Acknowledge(kThird, 1);
  EXPECT_EQ(in_sync(), (std::vector{kSelf.broker, kSecond.broker, kThird.broker}));
  EXPECT_FALSE(Produce()->has_value()) << "it is appended, and waits for the followers";
}

TEST_F(ReplicaTest, AFollowerWithinTheLagIsInSyncAgainThoughItIsNotLevel) {
  Lead(2);
  for (std::uint64_t tick = 0; tick <= kPresumedTicks; ++tick) {
    group_->Tick(tick);
    Acknowledge(kSecond, 1);
  }
  machine_->OnTimer();
  Produce();
  ASSERT_EQ(leader_states_.Find(kGroup)->isr.size(), 2U);
  Acknowledge(kThird, 1);
  EXPECT_EQ(leader_states_.Find(kGroup)->isr.size(), 3U);
}

TEST_F(ReplicaTest, ARetryOfAnAnsweredBatchIsAnsweredAtOnce) {
  Lead(2);
  const auto first = Produce();
  Acknowledge(kSecond, 2);
  ASSERT_TRUE(first->has_value());
  const auto retry = Produce();
  ASSERT_TRUE(retry->has_value());
  EXPECT_EQ((*retry)->base_offset, (*first)->base_offset);
}

// A producer that is faster than the disk is slowed down, in its order, and not refused.
TEST_F(ReplicaTest, BatchesWithoutRoomWaitForItInTheirOrder) {
  Lead(1);
  store_.SetRoom(0);
  auto first = Produce(0), second = Produce(1), again = Produce(0);
  EXPECT_FALSE(*first || *second || *again) << "refused while there is no room";
  store_.SetRoom(SIZE_MAX);
  Run();
  EXPECT_FALSE(*first) << "acknowledged by nobody else";
  Acknowledge(kSecond, 3);
  ASSERT_TRUE(*first && *second && *again);
  EXPECT_EQ((*first)->error, KafkaError::kNone);
  EXPECT_EQ((*first)->base_offset, 0);
  EXPECT_EQ((*second)->base_offset, 1);
  EXPECT_EQ((*again)->base_offset, 0) << "a retry behind it is the same batch";
}

TEST_F(ReplicaTest, ABatchWithoutRoomIsRefusedAfterASecond) {
  Lead(1);
  store_.SetRoom(0);
  auto waits = Produce(0);
  scheduler_.RunFor(std::chrono::milliseconds(900));
  EXPECT_FALSE(*waits);
  scheduler_.RunFor(std::chrono::milliseconds(200));
  ASSERT_TRUE(*waits);
  EXPECT_EQ((*waits)->error, KafkaError::kNotEnoughReplicas);
  store_.SetRoom(SIZE_MAX);
  auto next = Produce(0);
  Acknowledge(kSecond, 2);
  ASSERT_TRUE(*next) << "it left no trace";
  EXPECT_EQ((*next)->base_offset, 0);
}

Slice BatchOf(wal::Codec codec, std::int32_t sequence, std::size_t bytes) {
  wal::RecordBuilder builder(
      {.codec = codec, .producer_id = 7, .producer_epoch = 0, .base_sequence = sequence});
  const std::string value(bytes, 'v');
  builder.Add({.timestamp = 5, .value = value});
  return builder.Build();
}

TEST_F(ReplicaTest, TheSmallestJournalAmongTheReplicasLimitsABatch) {
  Lead(1);
  const auto first = Append(BatchOf(wal::Codec::kNone, 0, 5000));
  journals_ = {{kSecond.broker, 4000}, {kThird.broker, 3000}};
  const auto retry = Append(BatchOf(wal::Codec::kNone, 0, 5000));
  const auto large = Append(BatchOf(wal::Codec::kNone, 1, 5000));
  const auto small = Append(BatchOf(wal::Codec::kNone, 1, 2000));
  Run();
  Acknowledge(kSecond, group_->status().last.value);
  ASSERT_TRUE(*first && *retry && *large && *small);
  EXPECT_EQ((*retry)->error, KafkaError::kNone) << "it is in the log";
  EXPECT_EQ((*large)->error, KafkaError::kMessageTooLarge);
  EXPECT_TRUE((*large)->text.contains("broker 3 accepts at most 3000")) << (*large)->text;
  EXPECT_EQ((*small)->base_offset, 1);
}

TEST_F(ReplicaTest, AJournalOfUnknownSizeHoldsUpOnlyLargeBatchesAndOnlyForNow) {
  Lead(1);
  partition_->log().SetSettings({.message_bytes_max = INT32_MAX, .segment_bytes = 1 << 30});
  journals_[kThird.broker] = std::nullopt;
  const auto small = Append(BatchOf(wal::Codec::kNone, 0, 1 << 20));
  const auto early = Append(BatchOf(wal::Codec::kNone, 1, 6 << 20));
  journals_[kThird.broker] = 40 << 20;
  const auto again = Append(BatchOf(wal::Codec::kNone, 1, 6 << 20));
  Run();
  Acknowledge(kSecond, group_->status().last.value);
  ASSERT_TRUE(*small && *early && *again);
  EXPECT_EQ((*small)->error, KafkaError::kNone);
  EXPECT_EQ((*early)->error, KafkaError::kNotEnoughReplicas) << "producers try again";
  EXPECT_EQ((*again)->error, KafkaError::kNone);
}

// The second batch needs no compression, and would overtake the first if it did not wait.
TEST_F(ReplicaTest, BatchesAreCompressedAsTheTopicAsksInTheirOrder) {
  codec_ = static_cast<std::int8_t>(wal::Codec::kZstd);
  Lead(1);
  const auto first = Append(BatchOf(wal::Codec::kNone, 0, 5000));
  const auto second = Append(BatchOf(wal::Codec::kZstd, 1, 5000));
  Run();
  Acknowledge(kSecond, 3);
  ASSERT_TRUE(*first && *second);
  EXPECT_EQ((*first)->error, KafkaError::kNone);
  EXPECT_EQ((*first)->base_offset, 0);
  EXPECT_EQ((*second)->base_offset, 1);
  std::optional<ReadResult> read;
  partition_->Read({.offset = 0, .bytes_max = 100'000},
                   [&](ReadResult result) { read = std::move(result); });
  Run();
  ASSERT_TRUE(read);
  const Slice stored = Flatten(read->records);
  const auto header = wal::ParseBatchHeader(stored.bytes());
  ASSERT_TRUE(header);
  EXPECT_EQ(header->codec(), wal::Codec::kZstd);
  EXPECT_LT(header->total_bytes, 200u);
  EXPECT_EQ(header->max_timestamp, 5);
  EXPECT_EQ(header->crc, wal::ComputeBatchCrc(stored.Sub(0, header->total_bytes).bytes()));
}

// As a client builds it that leaves the records' offset deltas at 0.
Slice WithoutDeltas(const Slice& batch, wal::Codec codec) {
  const wal::BatchHeader header = *wal::ParseBatchHeader(batch.bytes());
  wal::RecordReader reader(batch.bytes(), header);
  std::string records;
  while (const wal::RecordView* next = reader.Next().value()) {
    wal::RecordView record = *next;
    record.offset_delta = 0;
    wal::AppendRecord(records, record, header.base_timestamp);
  }
  const Slice plain = wal::MakeBatch(header, AsBytes(records));
  return wal::Recompress(plain.bytes(), *wal::ParseBatchHeader(plain.bytes()), {codec}).value();
}

TEST_F(ReplicaTest, OffsetDeltasAreAssignedAnew) {
  const auto build = [](wal::RecordBuilder::Options options) {
    return wal::RecordBuilder(options)
        .Add({.timestamp = 9, .key = "a", .value = "1", .headers = {{"h", "v"}}})
        .Add({.timestamp = 7, .key = "b"})
        .Build();
  };
  Begin({.voters = {kSelf}});
  std::string expected;
  std::int64_t offset = 0;
  for (const auto codec : {wal::Codec::kNone, wal::Codec::kGzip, wal::Codec::kZstd}) {
    Append(WithoutDeltas(build({}), codec));
    expected += build({.codec = codec, .base_offset = offset, .leader_epoch = 1}).text();
    offset += 2;
  }
  Run();
  ReadResult read;
  partition_->Read({.offset = 0, .bytes_max = 100'000},
                   [&](ReadResult result) { read = std::move(result); });
  Run();
  EXPECT_EQ(Flatten(read.records).text(), expected);
}

TEST_F(ReplicaTest, ABatchThatIsTooLargeOnceDecompressedIsRefused) {
  codec_ = static_cast<std::int8_t>(wal::Codec::kNone);
  Lead(1);
  const auto large = Append(BatchOf(wal::Codec::kZstd, 0, 2 << 20));
  const auto small = Append(BatchOf(wal::Codec::kZstd, 0, 1 << 10));
  Run();
  Acknowledge(kSecond, 2);
  ASSERT_TRUE(*large && *small);
  EXPECT_EQ((*large)->error, KafkaError::kMessageTooLarge);
  EXPECT_EQ((*small)->error, KafkaError::kNone) << (*small)->text;
}

// A leader that was deposed without knowing it lacks the newest records, so what it says of times
// is confirmed as its end is (SAFETY C1).
TEST_F(ReplicaTest, OffsetsByTimeAreConfirmedByAQuorum) {
  Lead(2);
  Produce();
  Acknowledge(kSecond, 2);
  using Kind = OffsetQuery::Kind;
  for (const Kind kind : {Kind::kLatest, Kind::kTimestamp, Kind::kMaxTimestamp}) {
    std::optional<OffsetAnswer> answer;
    partition_->FindOffset({.kind = kind, .timestamp_ms = 0},
                           [&](const OffsetAnswer& given) { answer = given; });
    Run();
    EXPECT_FALSE(answer) << "nobody confirmed";
    Answer({.type = raft::MessageType::kHeartbeatResponse,
            .from = kSecond,
            .log_index = Index{2},
            .hint_index = Index{2},
            .read_context = asked_});
    ASSERT_TRUE(answer);
    EXPECT_EQ(answer->error, KafkaError::kNone);
    EXPECT_EQ(answer->offset, kind == Kind::kLatest ? 1 : 0);
  }
  std::optional<OffsetAnswer> first;
  partition_->FindOffset({.kind = Kind::kEarliest},
                         [&](const OffsetAnswer& given) { first = given; });
  EXPECT_TRUE(first) << "that promises nothing";
}

// The consumer would go by auto.offset.reset, and skip or repeat records.
TEST_F(ReplicaTest, OnlyALeaderSaysThatAnOffsetIsOutOfRange) {
  Lead(2);
  Produce();
  Acknowledge(kSecond, 2);
  std::optional<ReadResult> read;
  const auto ask = [&](std::int64_t offset) {
    read.reset();
    partition_->Read({.offset = offset, .bytes_max = 1000},
                     [&](ReadResult given) { read = std::move(given); });
  };
  ask(5);
  EXPECT_FALSE(read) << "nobody confirmed";
  group_->Step({.type = raft::MessageType::kAppend, .from = kThird, .to = kSelf, .term = Term{9}});
  Run();
  ASSERT_FALSE(partition_->Status().leads);
  ask(5);
  ASSERT_TRUE(read);
  EXPECT_EQ(read->error, KafkaError::kOffsetNotAvailable);
  ask(0);
  EXPECT_EQ(read->error, KafkaError::kNone);
}

// It would tell a consumer that its offset is out of range: the log is not copied to the end.
TEST_F(ReplicaTest, NobodyReadsOfALearner) {
  Begin({.voters = {kSecond, kThird}, .learners = {kSelf}});
  EXPECT_FALSE(partition_->Status().readable);
}

// The leader may be about to leave with the only copy.
TEST_F(ReplicaTest, WhileTheVotersChangeOneAcknowledgementIsNotEnough) {
  Lead(1);
  const auto before = Produce(0, Acks::kLeader);
  EXPECT_TRUE(before->has_value());
  ASSERT_TRUE(group_->ProposeMembership({.voters = {kSecond, kThird}, .metadata_index = 9}));
  Run();
  wal::RecordBuilder builder({});
  builder.Add({.value = "x"});
  const auto meanwhile = Append(builder.Build(), Acks::kLeader);
  Acknowledge(kSecond, 3);
  ASSERT_TRUE(group_->status().membership.joint());
  EXPECT_FALSE(meanwhile->has_value());
  for (const auto voter : {kSecond, kThird}) Acknowledge(voter, 4);
  ASSERT_TRUE(meanwhile->has_value());
  EXPECT_EQ((*meanwhile)->error, KafkaError::kNone);
  const auto late = Produce(1);
  for (const auto voter : {kSecond, kThird}) Acknowledge(voter, 5);
  ASSERT_TRUE(late->has_value());
  EXPECT_FALSE((*late)->may_be_in_log) << "a leader that leaves answers all that it appends";
}

// Kafka's bounds around now: a time in microseconds would keep its segment for ever.
TEST_F(ReplicaTest, RecordsFarOffTheClockAreRefused) {
  Lead(1);
  partition_->log().SetSettings({.message_bytes_max = 1 << 20,
                                 .timestamp_before_max_ms = 1000,
                                 .timestamp_after_max_ms = 2000,
                                 .segment_bytes = 1 << 20,
                                 .segment_ms = 1'000'000,
                                 .index_interval_bytes = 4096});
  const std::int64_t now = loop_.WallNowMs();
  for (const auto& [timestamp, expected] : {std::pair(now - 1500, KafkaError::kInvalidTimestamp),
                                            std::pair(now + 2500, KafkaError::kInvalidTimestamp),
                                            std::pair(now * 1000, KafkaError::kInvalidTimestamp)}) {
    wal::RecordBuilder builder({});
    builder.Add({.timestamp = timestamp, .value = "x"});
    std::optional<AppendResult> result;
    partition_->Append({.batch = builder.Build(), .acks = Acks::kLeader},
                       [&](AppendResult answer) { result = std::move(answer); });
    ASSERT_TRUE(result) << timestamp;
    EXPECT_EQ(result->error, expected) << timestamp;
    EXPECT_EQ(result->records.size(), 1U);
  }
}

TEST_F(ReplicaTest, ADeletionOfRecordsDoesNotWaitForMinInsyncReplicas) {
  Lead(3);
  const auto produced = Produce();
  Acknowledge(kSecond, 2);
  std::optional<AppendResult> answer;
  partition_->DeleteRecords(1, [&](AppendResult given) { answer = std::move(given); });
  Run();
  EXPECT_FALSE(answer);
  Acknowledge(kSecond, 3);
  ASSERT_TRUE(answer);
  EXPECT_EQ(answer->log_start_offset, 1);
  EXPECT_FALSE(produced->has_value());
  Acknowledge(kThird, 3);
}

TEST_F(ReplicaTest, TheLogsStartMovesWhenAQuorumHasIt) {
  Lead(2);
  for (int i = 0; i < 3; ++i) Produce(i);
  Acknowledge(kSecond, 4);
  std::optional<AppendResult> answer;
  const auto erase = [&](std::int64_t before) {
    answer.reset();
    partition_->DeleteRecords(before, [&](AppendResult given) { answer = std::move(given); });
    Run();
  };
  erase(4);
  ASSERT_TRUE(answer);
  EXPECT_EQ(answer->error, KafkaError::kOffsetOutOfRange);
  erase(2);
  EXPECT_FALSE(answer) << "nobody else has it";
  EXPECT_EQ(partition_->Status().log_start_offset, 0);
  Acknowledge(kSecond, 5);
  ASSERT_TRUE(answer);
  EXPECT_EQ(answer->error, KafkaError::kNone);
  EXPECT_EQ(answer->log_start_offset, 2);
  EXPECT_EQ(partition_->Status().log_start_offset, 2);
  erase(1);
  ASSERT_TRUE(answer) << "it is there already";
  EXPECT_EQ(answer->log_start_offset, 2);
  erase(Partition::kToTheEnd);
  Acknowledge(kSecond, 6);
  ASSERT_TRUE(answer);
  EXPECT_EQ(answer->log_start_offset, 3);
  EXPECT_FALSE(Produce(3)->has_value()) << "the producer's sequence goes on";
}

// The broker ends on a failed write and on nothing else (decision 0009).
TEST(JudgeLogFailure, OnlyAFailedWriteIsFinal) {
  const auto judge = [](ErrorCode code) { return JudgeLogFailure({code, "of a segment"}); };
  EXPECT_EQ(judge(ErrorCode::kIo), LogFailure::kFinal);
  EXPECT_EQ(judge(ErrorCode::kNoSpace), LogFailure::kFinal);
  EXPECT_EQ(judge(ErrorCode::kBusy), LogFailure::kWaits);
  EXPECT_EQ(judge(ErrorCode::kCorruption), LogFailure::kDamaged);
}

enum class Damage { kNoBatch, kNothing, kCutShort, kOtherOffset, kOtherEpoch };

class DamagedEntryTest : public ReplicaTest, public testing::WithParamInterface<Damage> {
 protected:
  static Slice Damaged(Damage damage) {
    wal::RecordBuilder builder({});
    builder.Add({.value = "x"});
    Slice batch = builder.Build();
    wal::StampBatch(batch.mutable_bytes(), damage == Damage::kOtherOffset ? 5 : 1,
                    damage == Damage::kOtherEpoch ? 2 : 1);
    if (damage == Damage::kNoBatch) return Slice::CopyOf("no batch");
    if (damage == Damage::kNothing) return {};
    return damage == Damage::kCutShort ? batch.Sub(0, batch.size() - 1) : batch;
  }
};

// Bytes that no leader checked are committed all the same: this replica answers nothing more, and
// the process goes on.
TEST_P(DamagedEntryTest, FencesTheReplica) {
  Lead(2);
  const auto waiting = Produce();
  ASSERT_TRUE(group_->Propose(raft::EntryType::kData, Damaged(GetParam())));
  Run();
  Acknowledge(kSecond, 3);
  ASSERT_EQ(fences_.size(), 1U);
  EXPECT_EQ(fences_.front().code, ErrorCode::kCorruption);
  EXPECT_EQ(group_->status().applied, Index{3});
  EXPECT_EQ(partition_->Status().high_watermark, 1) << "nothing of it is taken";
  EXPECT_FALSE(partition_->Status().leads);
  EXPECT_FALSE(partition_->Status().readable);
  EXPECT_TRUE(waiting->has_value()) << "nobody waits for a replica that is damaged";
  const auto after = Produce();
  ASSERT_TRUE(after->has_value());
  EXPECT_EQ((*after)->error, KafkaError::kNotLeaderOrFollower);
  bool refused = false;
  group_->applied().Checkpoint([&](const Result<raft::Checkpointed>& done) { refused = !done; });
  Run();
  EXPECT_TRUE(refused) << "its state is not made durable as if all were applied";
  EXPECT_EQ(fences_.size(), 1U);
}

TEST_P(DamagedEntryTest, NotifiesFetchSessions) {
  Lead(2);
  Produce();
  ASSERT_TRUE(group_->Propose(raft::EntryType::kData, Damaged(GetParam())));
  Run();
  ReadabilityWatch session(*partition_);
  ASSERT_TRUE(session.readable());
  Acknowledge(kSecond, 3);
  EXPECT_FALSE(session.readable());
}

INSTANTIATE_TEST_SUITE_P(Each, DamagedEntryTest,
                         testing::Values(Damage::kNoBatch, Damage::kNothing, Damage::kCutShort,
                                         Damage::kOtherOffset, Damage::kOtherEpoch));

}  // namespace
}  // namespace kronika::broker
