// Transactions on one replica: what opens and ends them, and what read_committed is given. The
// replica is its group's only voter, so Run() commits. The test speaks for the coordinator.
#include <gtest/gtest.h>

#include <deque>

#include "broker/partition/confirmations.h"
#include "broker/partition/state/control_entry.h"
#include "tests/unit/broker/partition/replica_world.h"

namespace kronika::broker {
namespace {

using enum KafkaError;
using Aborted = std::vector<AbortedFrom>;
using Offsets = std::vector<std::int64_t>;

constexpr ProducerAndEpoch kProducer{7, 0};
constexpr ProducerAndEpoch kNextEpoch{7, 1};
constexpr ProducerAndEpoch kOther{8, 0};
constexpr TransactionMarker kAbort{.producer_id = 7, .producer_epoch = 0};
constexpr TransactionMarker kCommit{.producer_id = 7, .producer_epoch = 0, .commit = true};
constexpr TransactionMarker kOtherCommit{.producer_id = 8, .producer_epoch = 0, .commit = true};
constexpr TransactionMarker kCommitRaisingEpoch{
    .producer_id = 7, .producer_epoch = 1, .commit = true, .second_version = true};

Slice BatchOf(ProducerAndEpoch producer, std::int32_t sequence) {
  wal::RecordBuilder builder({.producer_id = producer.id,
                              .producer_epoch = producer.epoch,
                              .base_sequence = sequence,
                              .transactional = true});
  return builder.Add({.timestamp = 100 + sequence, .key = "k", .value = "v"}).Build();
}

Offsets OffsetsOf(const ReadResult& read) {
  Offsets out;
  const Slice all = Flatten(read.records);
  for (Bytes rest = all.bytes(); !rest.empty();) {
    const wal::BatchHeader header = *wal::ParseCheckedBatch(rest);
    out.push_back(header.base_offset);
    rest = rest.subspan(header.total_bytes);
  }
  return out;
}

class ReplicaTransactions : public ReplicaTest {
 protected:
  void SetUp() override {
    Begin({.voters = {kSelf}});
    ASSERT_TRUE(partition_->Status().leads);
  }

  static Answered NoAnswer() { return std::make_shared<std::optional<AppendResult>>(); }
  static AppendDone Into(const Answered& answer) {
    return [answer](AppendResult result) { *answer = std::move(result); };
  }
  Answered Offer(AppendRequest request) {
    auto answer = NoAnswer();
    partition_->Append(std::move(request), Into(answer));
    return answer;
  }
  Answered Offer(ProducerAndEpoch producer, std::int32_t sequence, std::int16_t version = 11) {
    return Offer({.batch = BatchOf(producer, sequence),
                  .produce_version = version,
                  .ask_coordinator = ask_});
  }
  Answered Mark(const TransactionMarker& marker) {
    auto answer = NoAnswer();
    partition_->AppendMarker(marker, Into(answer));
    return answer;
  }
  // The coordinator answers the oldest question.
  void Reply(KafkaError error = kNone) {
    ASSERT_FALSE(questions_.empty());
    questions_.front()(error);
    questions_.pop_front();
  }
  KafkaError ErrorOf(const Answered& answer) {
    Run();
    return *answer ? (*answer)->error : kRequestTimedOut;
  }
  KafkaError Write(ProducerAndEpoch producer, std::int32_t sequence, std::int16_t version = 11) {
    const auto answer = Offer(producer, sequence, version);
    if (!questions_.empty()) Reply();
    return ErrorOf(answer);
  }
  KafkaError End(const TransactionMarker& marker) { return ErrorOf(Mark(marker)); }
  ReadResult ReadCommitted(Replica& replica, std::int64_t offset = 0, std::size_t bytes = 1 << 20) {
    ReadResult out{.error = kRequestTimedOut};
    replica.Read({offset, bytes, true, Isolation::kReadCommitted},
                 [&](ReadResult result) { out = std::move(result); });
    Run();
    return out;
  }
  std::int64_t Stable() { return partition_->Status().last_stable_offset; }

  std::deque<ConfirmationDone> questions_;
  const AskCoordinator ask_ = [this](ProducerAndEpoch, ConfirmationDone done) {
    questions_.push_back(std::move(done));
  };
};

TEST_F(ReplicaTransactions, BatchesWaitForOneConfirmationAndOthersPassThem) {
  const auto first = Offer(kOther, 0), second = Offer(kOther, 1), retry = Offer(kOther, 0);
  EXPECT_EQ(ErrorOf(Produce()), kNone);
  EXPECT_EQ(partition_->Status().high_watermark, 1);
  Reply();
  const auto third = Offer(kOther, 2);
  EXPECT_TRUE(questions_.empty());
  Run();
  ASSERT_TRUE(*first && *second && *retry && *third);
  EXPECT_EQ((Offsets{(*first)->base_offset, (*second)->base_offset, (*retry)->base_offset,
                     (*third)->base_offset}),
            (Offsets{1, 2, 1, 3}));
}

TEST_F(ReplicaTransactions, NothingOpensWithoutAConfirmation) {
  const auto refused = Offer(kProducer, 0);
  Reply(kTransactionAbortable);
  EXPECT_EQ(ErrorOf(refused), kTransactionAbortable);
  EXPECT_EQ(ErrorOf(Append(BatchOf(kProducer, 0))), kInvalidTxnState);
  EXPECT_EQ(ErrorOf(Offer({-1, -1}, 0)), kInvalidRecord);
  EXPECT_EQ(ErrorOf(Offer(kProducer, wal::kNoSequence)), kInvalidRecord);
  EXPECT_EQ(partition_->Status().high_watermark, 0);
}

TEST_F(ReplicaTransactions, AMarkerVoidsTheConfirmationThatItOvertakes) {
  const auto late = Offer(kProducer, 0);
  Mark(kAbort);
  const auto next = Offer(kProducer, 0);
  Reply();
  EXPECT_EQ(ErrorOf(late), kInvalidTxnState);
  EXPECT_FALSE(*next) << "the old answer is not for the new question";
  EXPECT_EQ(partition_->Status().high_watermark, 1);
  Reply();
  EXPECT_EQ(ErrorOf(next), kNone);
}

TEST_F(ReplicaTransactions, ABatchThatWaitsForRoomBehindTheMarkerIsRefused) {
  ASSERT_EQ(Write(kProducer, 0), kNone);
  store_.SetRoom(0);
  Mark(kAbort);
  const auto late = Offer(kProducer, 1);
  store_.SetRoom(SIZE_MAX);
  EXPECT_EQ(ErrorOf(late), kInvalidTxnState);
  EXPECT_EQ(Stable(), 2);
}

TEST_F(ReplicaTransactions, TheNextEpochsConfirmationOutlastsTheMarker) {
  ASSERT_EQ(Write(kProducer, 0, 12), kNone);
  const auto next = Offer(kNextEpoch, 0, 12);
  ASSERT_EQ(End(kCommitRaisingEpoch), kNone);
  Reply();
  EXPECT_EQ(ErrorOf(next), kNone);
  EXPECT_EQ(Write(kProducer, 1, 12), kInvalidProducerEpoch);
  EXPECT_EQ(Stable(), 2);
}

TEST_F(ReplicaTransactions, ARepeatedMarkerSucceedsButDoesNotEndTheNextTransaction) {
  ASSERT_EQ(Write(kProducer, 0, 12), kNone);
  const auto first = Mark(kCommitRaisingEpoch);
  EXPECT_EQ(End(kCommitRaisingEpoch), kNone);
  EXPECT_EQ(ErrorOf(first), kNone);
  Offer(kNextEpoch, 0, 12);
  Reply();
  EXPECT_EQ(End(kCommitRaisingEpoch), kInvalidProducerEpoch) << "while the batch is only appended";
  EXPECT_EQ(End(kCommitRaisingEpoch), kInvalidProducerEpoch) << "when it is applied";
  EXPECT_EQ(Stable(), 3);
}

TEST_F(ReplicaTransactions, MarkersOfOlderEpochsAreRefused) {
  Mark({.producer_id = 7, .producer_epoch = 3, .coordinator_epoch = 5});
  const TransactionMarker deposed{.producer_id = 7, .producer_epoch = 3, .coordinator_epoch = 4};
  EXPECT_EQ(End(deposed), kTransactionCoordinatorFenced) << "while the first is only appended";
  EXPECT_EQ(End(deposed), kTransactionCoordinatorFenced);
  EXPECT_EQ(End({.producer_id = 7, .producer_epoch = 2, .coordinator_epoch = 5}),
            kInvalidProducerEpoch);
  EXPECT_EQ(End({}), kInvalidRequest);
  EXPECT_EQ(partition_->Status().high_watermark, 1);
  EXPECT_EQ(partition_->Producers().at(0).coordinator_epoch, 5);
}

TEST_F(ReplicaTransactions, ALaterBatchDoesNotTakeThePlaceOfARefusedFirstOne) {
  Offer(kProducer, 40);
  Reply(kCoordinatorNotAvailable);
  EXPECT_EQ(Write(kProducer, 41), kOutOfOrderSequenceNumber);
  EXPECT_EQ(Write(kProducer, 40), kNone);
  EXPECT_EQ(Write(kProducer, 41), kNone);
  EXPECT_EQ(Write(kOther, 1, 12), kOutOfOrderSequenceNumber) << "the second version begins at 0";
}

TEST_F(ReplicaTransactions, SequencesGoOnOverAMarkerOfTheSameEpoch) {
  ASSERT_EQ(Write(kProducer, 0), kNone);
  EXPECT_EQ(ErrorOf(Produce(1)), kInvalidTxnState) << "not transactional";
  Mark(kCommit);
  EXPECT_EQ(Write(kProducer, 1), kNone);
  ASSERT_EQ(End(kCommitRaisingEpoch), kNone);
  EXPECT_EQ(Write(kNextEpoch, 2), kOutOfOrderSequenceNumber);
}

TEST_F(ReplicaTransactions, BatchesWithoutASequenceAreNoDuplicates) {
  const auto confirmed = NoAnswer();
  partition_->ConfirmTransaction(kProducer, ask_, Into(confirmed));
  Reply();
  ASSERT_EQ(ErrorOf(confirmed), kNone);
  const auto commit = [&] {
    return Offer({.batch = BatchOf(kProducer, wal::kNoSequence), .without_sequence = true});
  };
  commit();
  commit();
  Mark(kCommit);
  EXPECT_EQ(ErrorOf(commit()), kInvalidTxnState);
  EXPECT_EQ(OffsetsOf(ReadCommitted(*partition_)), (Offsets{0, 1, 2}));
}

TEST_F(ReplicaTransactions, WhoWaitsIsAnsweredWhenTheReplicaCloses) {
  const auto waits = Offer(kProducer, 0);
  machine_->Close();
  Reply();
  EXPECT_EQ(ErrorOf(waits), kNotLeaderOrFollower);
  EXPECT_EQ(partition_->Status().high_watermark, 0);
}

TEST_F(ReplicaTransactions, WhatWaitsForCoordinatorsIsBounded) {
  for (std::size_t i = 0; i < Confirmations::kWaitingMax; ++i) ASSERT_FALSE(*Offer(kProducer, 0));
  EXPECT_EQ(ErrorOf(Offer(kProducer, 0)), kNotEnoughReplicas);
  for (std::int64_t id = 100; questions_.size() < Confirmations::kTransactionsMax; ++id)
    ASSERT_FALSE(*Offer({id, 0}, 0));
  while (!questions_.empty()) Reply(kInvalidProducerIdMapping);
  EXPECT_EQ(Write(kOther, 0), kNotEnoughReplicas);
  scheduler_.RunFor(std::chrono::minutes(5));
  EXPECT_EQ(Write(kOther, 0), kNone);
}

TEST_F(ReplicaTransactions, ALowDiskTakesMarkers) {
  ASSERT_EQ(Write(kProducer, 0), kNone);
  disk_.SetCapacity(disk_.used_bytes() + kReserveBytes - 1);
  reserve_.Start();
  scheduler_.RunFor(std::chrono::seconds(2));
  EXPECT_EQ(Write(kProducer, 1), kKafkaStorageError);
  EXPECT_EQ(End(kAbort), kNone);
  EXPECT_EQ(Stable(), 2);
}

TEST_F(ReplicaTransactions, ReadCommittedEndsAtTheOldestOpenTransaction) {
  Write(kProducer, 0);
  Write(kOther, 0);
  EXPECT_EQ(OffsetsOf(ReadCommitted(*partition_)), Offsets{});
  End(kAbort);
  auto read = ReadCommitted(*partition_);
  EXPECT_EQ(OffsetsOf(read), Offsets{0});
  EXPECT_EQ(read.aborted, (Aborted{{7, 0}})) << "though its marker cannot be read yet";
  EXPECT_EQ(read.last_stable_offset, 1);
  EXPECT_EQ(read.high_watermark, 3);
  End(kOtherCommit);
  End(kAbort);  // of nothing
  Write(kProducer, 1);
  End(kAbort);
  EXPECT_EQ(ReadCommitted(*partition_, 2).aborted, (Aborted{{7, 0}, {7, 5}}));
  EXPECT_EQ(ReadCommitted(*partition_, 3).aborted, (Aborted{{7, 5}}));
  EXPECT_EQ(ReadCommitted(*partition_, 4, 1).aborted, Aborted{});
}

TEST_F(ReplicaTransactions, OffsetQueriesEndThereToo) {
  Write(kProducer, 0);
  End(kCommit);
  Write(kProducer, 1);
  const auto find = [&](OffsetQuery::Kind kind, Isolation isolation) {
    std::int64_t out = -2;
    partition_->FindOffset({.kind = kind, .timestamp_ms = 0, .isolation = isolation},
                           [&](const OffsetAnswer& answer) { out = answer.offset; });
    Run();
    return out;
  };
  using enum OffsetQuery::Kind;
  EXPECT_EQ(find(kLatest, Isolation::kReadCommitted), 2);
  EXPECT_EQ(find(kLatest, Isolation::kReadUncommitted), 3);
  EXPECT_EQ(find(kTimestamp, Isolation::kReadCommitted), 0);
  partition_->DeleteRecords(2, Into(NoAnswer()));
  Run();
  for (const auto kind : {kTimestamp, kMaxTimestamp}) {
    EXPECT_EQ(find(kind, Isolation::kReadCommitted), -1);
    EXPECT_EQ(find(kind, Isolation::kReadUncommitted), 2);
  }
}

TEST_F(ReplicaTransactions, WaitersHearWhatBecameStable) {
  struct Listener final : Waiter {
    void OnAppended(std::uint64_t) override { heard += "appended "; }
    void OnUnstableAppended(std::uint64_t) override { heard += "unstable "; }
    void OnStableMoved() override { heard += "moved "; }
    void OnChanged() override {}
    std::string heard;
  } listener;
  partition_->waiters().Join(listener);
  Write(kProducer, 0);
  Write(kOther, 0);
  End(kCommit);
  End(kOtherCommit);
  EXPECT_EQ(listener.heard, "unstable unstable unstable moved appended moved ");
}

TEST_F(ReplicaTransactions, TheManifestHasOpenAndAbortedTransactions) {
  Write(kProducer, 0);
  End(kAbort);
  Write(kOther, 0);
  Write(kProducer, 1);
  const auto follower = Open(Checkpoint());
  const auto read = ReadCommitted(follower->replica());
  EXPECT_EQ(OffsetsOf(read), (Offsets{0, 1}));
  EXPECT_EQ(read.aborted, (Aborted{{7, 0}}));
  EXPECT_EQ(follower->replica().Producers().at(0).transaction_first_offset, 3);
}

TEST_F(ReplicaTransactions, UnreadableProducersFenceTheReplica) {
  Write(kProducer, 0);
  wal::Manifest cut = Checkpoint(), newer = cut;
  cut.producers.pop_back();
  ++newer.producers.front();
  EXPECT_FALSE(Open(cut)->replica().Status().readable);
  EXPECT_FALSE(Open(newer)->replica().Status().readable);
  EXPECT_EQ(fences_.size(), 2U);
}

TEST_F(ReplicaTransactions, AnOpenTransactionOutlastsTheDeletionOfItsBeginning) {
  for (int sequence = 0; sequence < 3; ++sequence) Write(kProducer, sequence);
  partition_->DeleteRecords(2, Into(NoAnswer()));
  Run();
  EXPECT_EQ(Stable(), 2);
  End(kAbort);
  EXPECT_EQ(ReadCommitted(*partition_, 2).aborted, (Aborted{{7, 0}}));
  partition_->DeleteRecords(Partition::kToTheEnd, Into(NoAnswer()));
  Run();
  EXPECT_TRUE(Checkpoint().aborted.empty());
}

// The segment's bytes are on their way while the transaction leaves the index.
TEST_F(ReplicaTransactions, ADeletionUnderAReadShowsNoAbortedRecord) {
  Write(kProducer, 0);
  End(kAbort);
  const wal::Manifest manifest = Checkpoint();
  const auto follower = Open(manifest);
  disk_.SetDelays(std::chrono::milliseconds(2), std::chrono::milliseconds(3));
  loop_.RunAfter(Duration(1), [&] {
    raft::Entry deletion;
    deletion.index = Index{manifest.applied.value + 1};
    deletion.term = manifest.applied_term;
    deletion.type = raft::EntryType::kControl;
    deletion.payload = Encode({ControlKind::kLogStart, 2});
    follower->Apply(deletion);
  });
  EXPECT_EQ(ReadCommitted(follower->replica()).error, kOffsetOutOfRange);
}

TEST_F(ReplicaTransactions, CompactionStopsAtTheOldestOpenTransaction) {
  metadata::TopicSettings settings{.message_bytes_max = 1000,
                                   .segment_bytes = 100,
                                   .segment_ms = 1'000'000,
                                   .index_interval_bytes = 4096};
  settings.compacts = true;
  partition_->log().SetSettings(settings);
  Write(kProducer, 0);
  End(kCommit);
  for (int sequence = 1; sequence < 4; ++sequence) Write(kProducer, sequence);
  Checkpoint();
  EXPECT_EQ(PlanCompaction(partition_->log()).value().uncleanable_from, 2);
  End(kCommit);
  EXPECT_EQ(PlanCompaction(partition_->log()).value().uncleanable_from, 4);
}

// It can read so many pairs and batches.
class FailingState final : public PartitionState {
 public:
  explicit FailingState(int readable) : readable_(readable) {}
  void Load(std::string_view, std::string_view) override { --readable_; }
  void Apply(const Slice&, const wal::BatchHeader&) override { --readable_; }
  Status Soundness() const override {
    return readable_ >= 0 ? Status() : Fail(ErrorCode::kUnsupported, "an unknown record");
  }
  void Clear() override {}
  void OnLeadership(std::optional<Term>) override {}
  TakenChanges TakeChanges() override { return TakenChanges(); }
  void ChangesLost() override {}
  std::vector<std::string> Keys() const override { return {}; }

 private:
  int readable_;
};

TEST_F(ReplicaTest, AnUnreadableStoredStateFencesTheReplica) {
  auto state = std::make_unique<FailingState>(0);
  state->Load("key", "value");
  Begin({.voters = {kSelf}}, 1, std::move(state));
  EXPECT_EQ(fences_.size(), 1U);
  EXPECT_FALSE(partition_->Status().leads);
}

TEST_F(ReplicaTest, ARecordThatTheStateCannotReadFencesTheReplica) {
  Begin({.voters = {kSelf}}, 1, std::make_unique<FailingState>(1));
  EXPECT_EQ(Produce(0)->value().error, kNone);
  EXPECT_EQ(Produce(1)->value().error, kNotLeaderOrFollower);
  EXPECT_EQ(fences_.size(), 1U);
}

TEST(ProducerStateTransactions, AProducerWithAnOpenTransactionIsNeverForgotten) {
  ProducerState state({.producers_max = 4});
  wal::BatchHeader batch = *wal::ParseBatchHeader(BatchOf(kProducer, 0).bytes());
  state.Apply(Index{1}, batch, 0);
  for (std::int64_t i = 1; i <= 20; ++i)
    state.Apply(Index{2},
                {.base_offset = i, .producer_id = 100 + i, .producer_epoch = 0, .base_sequence = 0},
                i * 1000);
  EXPECT_EQ(state.producer_count(), 4U);
  EXPECT_EQ(state.first_unstable_offset(), 0);
  EXPECT_TRUE(state.StandingOf(kProducer.id, 10).HasOpen(kProducer.epoch)) << "nor for its silence";
  EXPECT_TRUE(state.HasRoomForTransaction());
  batch.producer_id = kOther.id;
  batch.base_offset = 21;
  state.Apply(Index{3}, batch, 0);
  EXPECT_FALSE(state.HasRoomForTransaction());
}

}  // namespace
}  // namespace kronika::broker
