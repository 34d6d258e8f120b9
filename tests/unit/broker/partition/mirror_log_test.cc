// The log of a mirrored partition (safety rules M1, M3, M4 and M7). The replica is its group's only
// voter, so Run() commits.
#include <gtest/gtest.h>

#include "broker/replicas/lifecycle/settings_cache.h"
#include "broker/share/share_leader.h"
#include "tests/unit/broker/partition/replica_world.h"
#include "tests/unit/broker/share/share_world.h"
#include "wal/recompress.h"

namespace kronika::broker {
namespace {

class MirrorLog : public ReplicaTest {
 protected:
  static constexpr wal::EpochEnd kNotYet{-2, -2};

  void SetUp() override {
    Begin({.voters = {kSelf}});
    BeginPeriod({.period = 1, .mirroring = true, .epoch_floor = Term{100}});
  }
  void Configure(metadata::MirrorSettings mirror) {
    settings_.mirror = mirror;
    partition_->log().SetSettings(settings_);
  }
  void BeginPeriod(metadata::MirrorSettings mirror) {
    Configure(mirror);
    EXPECT_EQ(partition_->mirror(), nullptr) << "its term is not above the floor";
    Elect(mirror.epoch_floor);
  }
  void Elect(std::optional<Term> above = std::nullopt) {
    group_->Campaign(above.value_or(group_->status().term));
    Run();
    ASSERT_NE(partition_->mirror(), nullptr);
  }

  static Slice At(std::int64_t offset, std::int32_t epoch = 3, int records = 1,
                  std::size_t bytes = 1) {
    wal::RecordBuilder builder({.base_offset = offset, .leader_epoch = epoch});
    for (int i = 0; i < records; ++i)
      builder.Add({.timestamp = 5, .value = std::string(bytes, 'v')});
    return builder.Build();
  }
  static Slice By(std::int64_t producer, std::int64_t offset, bool transactional) {
    wal::RecordBuilder builder({.base_offset = offset,
                                .leader_epoch = 3,
                                .producer_id = producer,
                                .producer_epoch = 0,
                                .base_sequence = 0,
                                .transactional = transactional});
    return builder.Add({.value = "v"}).Build();
  }
  static Slice MarkerAt(std::int64_t offset, bool commit) {
    return wal::BuildTransactionMarker(
        {.base_offset = offset, .leader_epoch = 3, .producer_id = 7, .producer_epoch = 0}, 5,
        commit, 50);
  }

  MirrorPosition Position() { return partition_->mirror()->Position(settings_.mirror.period); }
  Result<std::size_t> Offer(Slices batches, std::int64_t source_start = 0) {
    return partition_->mirror()->Append(
        {settings_.mirror.period, Position().term, Position().copied_end, batches, source_start});
  }
  void Copy(const Slices& batches, std::int64_t source_start = 0) {
    EXPECT_EQ(Offer(batches, source_start).value_or(SIZE_MAX), batches.size());
    Run();
    EXPECT_TRUE(fences_.empty());
  }
  static bool FailsWith(ErrorCode code, const Result<std::size_t>& result) {
    return !result && result.error().code == code;
  }
  void End(const std::vector<metadata::ProducerIdRange>& forgotten = {}) {
    partition_->mirror()->End(settings_.mirror.period, forgotten);
    Run();
  }
  KafkaError WriteMarker() {
    const auto out = std::make_shared<KafkaError>(KafkaError::kRequestTimedOut);
    partition_->AppendMarker({.producer_id = 7, .producer_epoch = 0, .coordinator_epoch = 1},
                             [out](const AppendResult& result) { *out = result.error; });
    Run();
    return *out;
  }
  // A batch of producer 7, which is transactional if the request can ask a coordinator.
  KafkaError Offer(std::int32_t sequence, AppendRequest request) {
    wal::RecordBuilder builder({.producer_id = 7,
                                .producer_epoch = 0,
                                .base_sequence = sequence,
                                .transactional = static_cast<bool>(request.ask_coordinator)});
    request.batch = builder.Add({.value = "x"}).Build();
    request.produce_version = 9;
    const auto out = std::make_shared<KafkaError>(KafkaError::kRequestTimedOut);
    partition_->Append(std::move(request), [out](const AppendResult& got) { *out = got.error; });
    Run();
    return *out;
  }
  KafkaError SendInTransaction(std::int32_t sequence, KafkaError answer = KafkaError::kNone) {
    const auto ask = [answer](ProducerAndEpoch, ConfirmationDone done) { done(answer); };
    return Offer(sequence, {.batch = {}, .ask_coordinator = ask});
  }
  ReadResult Read(std::int64_t offset) {
    ReadResult out{.error = KafkaError::kRequestTimedOut};
    partition_->Read({offset, 1 << 20, true, Isolation::kReadCommitted},
                     [&](ReadResult result) { out = std::move(result); });
    Run();
    return out;
  }
  wal::EpochEnd EndOf(std::int32_t epoch) {
    OffsetAnswer out;
    partition_->FindOffset({.kind = OffsetQuery::Kind::kEndOfEpoch, .leader_epoch = epoch},
                           [&](OffsetAnswer answer) { out = answer; });
    Run();
    if (out.error == KafkaError::kOffsetNotAvailable) return kNotYet;
    return {out.leader_epoch, out.offset};
  }

  metadata::TopicSettings settings_ = Settings();
};

TEST_F(MirrorLog, BatchesKeepEverythingButTheirEpoch) {
  settings_.message_bytes_max = 10;
  settings_.log_append_time = true;
  Configure(settings_.mirror);
  Copy({At(0), At(5'000'000'000)});
  EXPECT_EQ(Flatten(Read(1).records).text(), At(5'000'000'000, 101).text());
  EXPECT_EQ(Position().source_epoch, 3);
  EXPECT_EQ(Position().lost_records, 0);
  EXPECT_GT(Position().copied_at_ms, 0);
  Copy({At(0)});
  EXPECT_EQ(Position().copied_end, 5'000'000'001);
}

TEST_F(MirrorLog, OnlyAFetchOfThisPeriodTermAndEndIsTaken) {
  Slices batches{At(1)};
  for (const MirrorAppend& append :
       {MirrorAppend{2, Term{101}, 0, batches}, MirrorAppend{1, Term{1}, 0, batches},
        MirrorAppend{1, Term{101}, 1, batches}})
    EXPECT_TRUE(FailsWith(ErrorCode::kFenced, partition_->mirror()->Append(append)));
  EXPECT_EQ(Position().copied_end, 0);
}

TEST_F(MirrorLog, NobodyElseWritesUntilTheLogHasTheEnd) {
  EXPECT_EQ(Produce()->value().error, KafkaError::kNotEnoughReplicas);
  Copy({At(0)});
  Configure({});
  EXPECT_EQ(Produce()->value().error, KafkaError::kNotEnoughReplicas) << "with a stale image";
  Configure({.period = 1, .mirroring = false, .epoch_floor = Term{100}});
  EXPECT_EQ(Produce()->value().error, KafkaError::kNotEnoughReplicas);
  partition_->ConfirmTransaction(
      {7, 0}, [](ProducerAndEpoch, ConfirmationDone) { ADD_FAILURE() << "asked the coordinator"; },
      [](const AppendResult& result) { EXPECT_EQ(result.error, KafkaError::kNotEnoughReplicas); });
  EXPECT_EQ(WriteMarker(), KafkaError::kNone);
  End();
  EXPECT_EQ(partition_->Status().ended_mirror_period, 1U);
  EXPECT_EQ(Produce()->value().base_offset, 1);
}

TEST_F(ReplicaTest, AMirrorSkipsALocalMarkerOnlyWithAQuorum) {
  Lead(1);
  metadata::TopicSettings settings = Settings();
  settings.mirror.period = 1;
  partition_->log().SetSettings(settings);
  const auto succeeded = std::make_shared<bool>(false);
  partition_->AppendMarker(
      {.producer_id = 7, .producer_epoch = 0},
      [succeeded](const AppendResult& result) { *succeeded = result.error == KafkaError::kNone; });
  Run();
  EXPECT_FALSE(*succeeded);
  EXPECT_NE(asked_, 0U);
}

TEST_F(ReplicaTest, AMirrorTakesShareOffsetsButServesTheGroupOnlyAfterItsEnd) {
  const metadata::ImagePtr image = std::make_shared<metadata::Image>();
  const metadata::BrokerSettings defaults;
  FakeDeadLetterTopic dead_letters(loop_);
  ShareEnvironment shares{loop_, NullLog(), [&] { return image; }, defaults, dead_letters, gate_};
  share_environment_ = &shares;
  Begin({.voters = {kSelf}});
  metadata::TopicSettings settings = Settings();
  settings.mirror.period = 1;
  partition_->log().SetSettings(settings);
  partition_->shares()->Reset("g", {}, 0, [](KafkaError) {});
  scheduler_.RunFor(std::chrono::seconds(1));
  EXPECT_NE(partition_->log().shares().Find("g"), nullptr);
  EXPECT_EQ(partition_->shares()->Find("g"), nullptr);
  partition_->mirror()->End(1, {});
  Run();
  EXPECT_NE(partition_->shares()->Find("g"), nullptr);
  machine_->Close();
}

TEST_F(MirrorLog, AnEmptyLogStartsWhereTheSourceDoesEvenInsideABatch) {
  Copy({At(100, 3, 5)}, 102);
  EXPECT_EQ(Read(101).error, KafkaError::kOffsetOutOfRange);
  EXPECT_EQ(Flatten(Read(102).records).text(), At(100, 101, 5).text());
  EXPECT_EQ(Position().lost_records, 0);
  EXPECT_EQ(Open(Checkpoint())->replica().Status().log_start_offset, 102);
}

TEST_F(MirrorLog, OffsetsBelowTheSourcesStartCountAsLostOnce) {
  Copy({At(0)});
  journals_[kSelf.broker] = 1;
  EXPECT_TRUE(FailsWith(ErrorCode::kInvalidArgument, Offer({At(20)}, 10)));
  Run();
  journals_.clear();
  Elect();
  Copy({At(20)}, 11);
  EXPECT_EQ(Position().lost_records, 10);
  Copy({}, 30);
  EXPECT_EQ(Position().lost_records, 19);
  EXPECT_EQ(partition_->Status().high_watermark, 30);
  EXPECT_EQ(partition_->Status().log_start_offset, 0);
}

TEST_F(MirrorLog, EmptyStraddlersAndEmptiedMarkersAreGaps) {
  Copy({At(0), wal::MakeBatch({.last_offset_delta = 4}, {}),
        wal::MakeBatch({.base_offset = 5, .attributes = 0x30, .producer_id = 7}, {})});
  EXPECT_EQ(partition_->Status().high_watermark, 6);
}

TEST_F(MirrorLog, AStraddlerStopsItAndTheFirstCauseStays) {
  EXPECT_TRUE(FailsWith(ErrorCode::kFenced, Offer({At(0), At(0, 3, 2)})));
  EXPECT_TRUE(partition_->mirror()->Stop(1, MirrorStop::kDiverged, "later"));
  Run();
  Elect();
  EXPECT_EQ(Position().stop, MirrorStop::kInvalidBatch);
  EXPECT_TRUE(FailsWith(ErrorCode::kFenced, Offer({At(1)})));
  End();
  EXPECT_TRUE(Position().ended);
}

TEST_F(MirrorLog, AControlBatchThatIsNoMarkerStopsItAndFencesNoReplica) {
  EXPECT_FALSE(Offer({wal::RecordBuilder({.control = true}).Add({.value = "v"}).Build()}));
  Run();
  EXPECT_EQ(Position().stop, MirrorStop::kInvalidBatch);
  EXPECT_TRUE(fences_.empty());
}

TEST_F(MirrorLog, ASourceThatReachesTheFloorStopsIt) {
  EXPECT_FALSE(Offer({At(0, 99), At(1, 100)}));
  EXPECT_EQ(Position().stop, MirrorStop::kEpochTooHigh);
  EXPECT_EQ(Position().copied_end, 1);
}

TEST_F(MirrorLog, ABatchWithoutRoomLeavesNoTrace) {
  Copy({At(0)});
  store_.SetRoom(1000);
  const Slice batch = At(1, 9, 1, 2000);
  EXPECT_EQ(Offer({batch}).value(), 0U);
  EXPECT_EQ(wal::ParseBatchHeader(batch.bytes())->leader_epoch, 9);
  Run();
  Elect();
  EXPECT_EQ(Position().source_epoch, 3);
  Copy({At(1)});
  EXPECT_EQ(Position().source_epoch, 3);
}

TEST_F(MirrorLog, ItLeavesRoomForProducers) {
  EXPECT_EQ(Offer({At(0, 3, 1, 4 << 20), At(1)}).value(), 1U);
  Run();
  Copy({At(1)});
  partition_->log().environment().journal_waiters->Add([] { return true; });
  EXPECT_EQ(Offer({At(2)}).value(), 0U);
}

TEST_F(MirrorLog, NothingIsCopiedBelowMinInsyncReplicas) {
  settings_.min_insync_replicas = 2;
  Configure(settings_.mirror);
  EXPECT_FALSE(Offer({})) << "nothing has to be fetched to learn that";
  const auto refused = Offer({At(0)});
  ASSERT_FALSE(refused);
  EXPECT_TRUE(refused.error().text.contains("min.insync.replicas"));
  End();
  EXPECT_TRUE(Position().ended);
}

TEST_F(MirrorLog, ALowDiskTakesOnlyTheEnd) {
  Copy({By(7, 0, true)});
  disk_.SetCapacity(disk_.used_bytes() + kReserveBytes - 1);
  reserve_.Start();
  scheduler_.RunFor(std::chrono::seconds(2));
  EXPECT_TRUE(FailsWith(ErrorCode::kNoSpace, Offer({At(1)})));
  End();
  EXPECT_TRUE(Position().ended);
}

TEST_F(MirrorLog, TheNextLeaderAbortsWhatWasOpenAtTheSeal) {
  EXPECT_TRUE(Offer({By(7, 0, true), MarkerAt(1, false), By(8, 2, true)}));
  End();
  Elect();
  EXPECT_FALSE(Position().ended);
  EXPECT_TRUE(FailsWith(ErrorCode::kFenced, Offer({At(3)})));
  End();
  End();
  EXPECT_TRUE(Position().ended);
  EXPECT_EQ(Position().copied_end, 3);
  EXPECT_EQ(partition_->mirror()->Transactions(1), (std::vector<MirrorTransaction>{{8, 2}}));
  EXPECT_EQ(Read(0).aborted, (std::vector<AbortedFrom>{{7, 0}, {8, 2}}));
  EXPECT_EQ(partition_->Status().last_stable_offset, 4);
  EXPECT_EQ(partition_->Producers().at(1).epoch, 1);
}

TEST_F(MirrorLog, TheEndForgetsOnlyTheNamedProducers) {
  Copy({By(6, 0, false), By(7, 1, false)});
  End({{0, 7}});
  EXPECT_EQ(partition_->Producers().size(), 1U);
  EXPECT_EQ(Produce()->value().base_offset, 1) << "a retry of the copied batch";
}

TEST_F(MirrorLog, ASequenceFromBeforeAGapMayBeOutdated) {
  Copy({By(7, 0, false), At(5)});
  End();
  EXPECT_EQ(Produce()->value().base_offset, 0) << "a retry of the copied batch";
  EXPECT_EQ(Produce(4)->value().base_offset, 6);
  EXPECT_EQ(Produce(9)->value().error, KafkaError::kOutOfOrderSequenceNumber);
}

TEST_F(MirrorLog, ASequenceFromAfterTheLastGapIsChecked) {
  Copy({At(0), By(7, 5, false), At(6)});
  End();
  EXPECT_EQ(Produce(4)->value().error, KafkaError::kOutOfOrderSequenceNumber);
}

TEST_F(MirrorLog, NoBatchPassesARefusedOneAfterAGap) {
  Copy({By(7, 0, false), At(5)});
  End();
  const auto send = [&](std::int32_t sequence) {
    return Offer(sequence, {.batch = {}, .follows_refusal = [] { return true; }});
  };
  EXPECT_EQ(send(5), KafkaError::kOutOfOrderSequenceNumber);
  EXPECT_EQ(send(1), KafkaError::kNone) << "it skips nothing";
}

TEST_F(MirrorLog, NoBatchPassesTheFirstOfItsTransactionAfterAGap) {
  Copy({By(7, 0, false), At(5)});
  End();
  EXPECT_NE(SendInTransaction(4, KafkaError::kNotEnoughReplicas), KafkaError::kNone);
  EXPECT_EQ(SendInTransaction(5), KafkaError::kOutOfOrderSequenceNumber);
  EXPECT_EQ(SendInTransaction(4), KafkaError::kNone);
  EXPECT_EQ(SendInTransaction(5), KafkaError::kNone);
}

TEST_F(MirrorLog, OnlyAnEntryNotesAGapAndOnlyTheLastOfAnAppend) {
  Copy({At(0)});
  const Index before = group_->status().applied;
  Copy({At(2), At(4), At(6), At(7)});
  EXPECT_EQ(group_->status().applied.value - before.value, 4U + 3U + 1U) << "batches, gaps, entry";
  EXPECT_EQ(partition_->log().mirror().last()->lost_to, 6);
  EXPECT_EQ(Position().lost_records, 0);
  MirrorHistory history = partition_->log().mirror();
  EXPECT_FALSE(history.ApplyBatch({.base_offset = 8, .last_offset_delta = 4}, 5));
  EXPECT_EQ(history.last()->lost_to, 6) << "release 0.4.0 notes no gap for a batch";
}

TEST_F(MirrorLog, AGapThatWasNeverFilledExcusesNoLocalBatch) {
  EXPECT_FALSE(Offer({At(0), At(std::int64_t{1} << 50)}));
  Run();
  End();
  EXPECT_EQ(Produce()->value().base_offset, 1);
  EXPECT_EQ(Produce(4)->value().error, KafkaError::kOutOfOrderSequenceNumber);
}

TEST_F(MirrorLog, TheSourcesCoordinatorDoesNotFenceOurs) {
  Copy({By(7, 0, true), MarkerAt(1, true)});
  End();
  EXPECT_EQ(WriteMarker(), KafkaError::kNone);
  EXPECT_EQ(partition_->Status().high_watermark, 3);
}

TEST_F(MirrorLog, TheSourcesEpochsAreAnswered) {
  EXPECT_EQ(EndOf(3), kNotYet);
  Copy({At(2, 3), At(3, 3), At(10, 6)});
  EXPECT_EQ(EndOf(1), (wal::EpochEnd{1, 2}));
  EXPECT_EQ(EndOf(4), (wal::EpochEnd{3, 10}));
  EXPECT_EQ(EndOf(6), kNotYet);
  End();
  Produce();
  EXPECT_EQ(EndOf(6), (wal::EpochEnd{6, 11}));
  EXPECT_EQ(EndOf(100), (wal::EpochEnd{6, 11}));
  EXPECT_EQ(EndOf(101), (wal::EpochEnd{101, 12}));
}

TEST_F(MirrorLog, AReversedLogContinuesWithATableOfItsOwn) {
  Copy({At(0)});
  End();
  Produce();
  BeginPeriod({.period = 2, .mirroring = true, .epoch_floor = Term{300}, .begins_at = 2});
  EXPECT_EQ(Produce(1)->value().error, KafkaError::kNotEnoughReplicas);
  EXPECT_EQ(Position().source_epoch, -1);
  Copy({At(2, 201), At(3, 202)});
  EXPECT_EQ(EndOf(3), (wal::EpochEnd{3, 1}));
  EXPECT_EQ(EndOf(101), (wal::EpochEnd{101, 2}));
  EXPECT_EQ(EndOf(201), (wal::EpochEnd{201, 3}));
}

TEST_F(MirrorLog, AReversedLogLagsSinceItsOwnLastBatch) {
  End();
  Produce();
  const std::int64_t written_ms = Position().now_ms;
  scheduler_.RunFor(std::chrono::seconds(5));
  BeginPeriod({.period = 2, .mirroring = true, .epoch_floor = Term{300}, .begins_at = 1});
  EXPECT_NEAR(static_cast<double>(Position().copied_at_ms - written_ms), 0, 1000);
  EXPECT_EQ(Position().behind_since_ms, Position().copied_at_ms);
}

TEST_F(MirrorLog, AReversedLogWithATailStops) {
  End();
  EXPECT_EQ(Produce()->value().base_offset, 0);
  BeginPeriod({.period = 2, .mirroring = true, .epoch_floor = Term{300}});
  EXPECT_FALSE(Offer({}));
  EXPECT_EQ(Position().stop, MirrorStop::kLocalTail);
}

TEST_F(MirrorLog, AConsumerAheadOfTheCopyRetriesUntilTheEnd) {
  Copy({At(0)});
  EXPECT_EQ(Read(5).error, KafkaError::kOffsetNotAvailable);
  End();
  EXPECT_EQ(Read(5).error, KafkaError::kOffsetOutOfRange);
}

TEST_F(MirrorLog, TheLagOutlastsALeaderAndARestart) {
  EXPECT_TRUE(partition_->mirror()->Append({.period = 1, .term = Term{101}, .behind_since_ms = 7}));
  Run();
  Elect();
  EXPECT_EQ(Position().behind_since_ms, 7);
  EXPECT_EQ(Open(Checkpoint())->log().mirror().last()->behind_since_ms, 7);
}

TEST_F(MirrorLog, APeriodThatARecoveryHasLostCanEnd) {
  Copy({At(0)});
  const MirrorHistory& history = partition_->log().mirror();
  EXPECT_FALSE(history.IsOrphaned(settings_.mirror, Term{200}));
  Configure({});
  EXPECT_FALSE(history.IsOrphaned({}, Term{100})) << "the image may be outdated";
  EXPECT_TRUE(history.IsOrphaned({}, Term{200}));
  partition_->mirror()->End(1, {});
  Run();
  EXPECT_FALSE(history.IsOrphaned({}, Term{200}));
  EXPECT_EQ(Produce()->value().base_offset, 1);
}

TEST_F(MirrorLog, ASegmentThatOnlyFillsAGapAgesWithTheNext) {
  const std::vector<wal::SegmentFacts> segments{{.end_offset = 9,
                                                 .bytes = wal::kBatchHeaderBytes,
                                                 .first_append_time_ms = 1000,
                                                 .max_timestamp = -1},
                                                {.base_offset = 9,
                                                 .end_offset = 10,
                                                 .bytes = 99,
                                                 .first_append_time_ms = 1000,
                                                 .max_timestamp = 500}};
  EXPECT_EQ(wal::PlanExpiry(segments, 1000, {100, -1}, 1000).before, 10);
  EXPECT_EQ(wal::PlanExpiry(segments, 1000, {600, -1}, 1000).bytes, 0U);
}

TEST_F(MirrorLog, CheckpointsCarryTheState) {
  EXPECT_EQ(partition_->log().mirror().Encode(), "");
  Copy({By(7, 0, true)});
  Copy({At(9, 4)}, 5);
  EXPECT_TRUE(partition_->mirror()->Stop(1, MirrorStop::kDiverged, "why"));
  End();
  wal::Manifest manifest = Checkpoint();
  EXPECT_EQ(Open(manifest)->log().mirror().Encode(), partition_->log().mirror().Encode());
  manifest.mirror.pop_back();
  EXPECT_FALSE(Open(manifest)->replica().Status().readable);
}

TEST_F(MirrorLog, SnapshotsCarryTheState) {
  Copy({At(100, 3, 5)}, 102);
  const raft::LogStart start{.index = group_->status().applied, .term = Term{101}};
  const auto other = Open({.group = kGroup, .directory = "t-1"});
  std::unique_ptr<raft::InstallSource> source;
  machine_->OpenInstallSource(start, [&](auto opened) { source = std::move(opened).value(); });
  Run();
  const auto sink = other->OpenInstallSink(start);
  for (raft::InstallSource::Chunk chunk;;) {
    source->Next(1 << 20, [&](auto read) { chunk = std::move(read).value(); });
    Run();
    if (chunk.header.empty()) break;
    sink->Write(std::exchange(chunk, {}), [](const Status& written) { EXPECT_TRUE(written); });
    Run();
  }
  sink->Finish([&](Result<std::string> record) {
    other->AdoptInstall(start, record.value(), [](const Status& done) { EXPECT_TRUE(done); });
  });
  scheduler_.RunFor(std::chrono::seconds(1));
  EXPECT_EQ(other->log().mirror().Encode(), partition_->log().mirror().Encode());
}

TEST(MirrorSettingsOfTopic, EachPartitionHasItsOwnBeginning) {
  const auto topic = std::make_shared<metadata::Topic>();
  topic->mirror = metadata::TopicMirror{.period = 2, .epoch_floor = Term{9}, .begins_at = {5, 6}};
  SettingsCache cache;
  EXPECT_EQ(cache.Of(topic, 1).mirror, (metadata::MirrorSettings{2, true, Term{9}, 6}));
  EXPECT_EQ(cache.Of(topic, 2).mirror.begins_at, 0);
}

}  // namespace
}  // namespace kronika::broker
