// A replica that is being restored: what it takes, and that restarts, installs and compaction keep
// the log. The replica is its group's only voter, so Run() commits.
#include <gtest/gtest.h>

#include "tests/unit/broker/partition/replica_world.h"
#include "wal/recompress.h"

namespace kronika::broker {
namespace {

using enum KafkaError;

constexpr std::int64_t kStart = 100;
constexpr std::int64_t kFar = 5'000'000'000;  // more than a segment's offsets reach

Slice Records(wal::RecordBuilder::Options options, std::string_view key = "k") {
  options.leader_epoch = 77;
  return wal::RecordBuilder(options).Add({.timestamp = 5, .key = key, .value = "v"}).Build();
}

Slice OfProducer(std::int64_t offset, bool transactional) {
  return Records({.base_offset = offset,
                  .producer_id = 7,
                  .producer_epoch = 0,
                  .base_sequence = 0,
                  .transactional = transactional});
}

Slice Gap(std::int64_t from, std::int64_t to) {
  return wal::MakeBatch(
      {.base_offset = from, .last_offset_delta = static_cast<std::int32_t>(to - from - 1)}, {});
}

// A gap at the start, an aborted transaction, a wide gap, and an idempotent producer's batch.
Slices SparseLog() {
  return {Gap(kStart, 110),
          OfProducer(110, true),
          wal::BuildTransactionMarker({.base_offset = 111, .producer_id = 7, .producer_epoch = 0},
                                      5, false, 3),
          Records({.codec = wal::Codec::kZstd, .base_offset = 112}, "stays"),
          Gap(113, 2'000'000'000),
          Gap(2'000'000'000, 4'000'000'000),
          Gap(4'000'000'000, kFar),
          OfProducer(kFar, false)};
}

std::string WithoutEpochs(const Slices& batches) {
  std::string out(Flatten(batches).text());
  for (std::size_t at = 0; at < out.size();) {
    const wal::BatchHeader header = wal::ParseCheckedBatch(AsBytes(out).subspan(at)).value();
    wal::StampBatch(std::as_writable_bytes(std::span(out)).subspan(at), header.base_offset, 0);
    at += header.total_bytes;
  }
  return out;
}

class ReplicaRestore : public ReplicaTest {
 protected:
  void SetUp() override {
    Begin({.voters = {kSelf}});
    partition_->log().SetSettings(settings_);
  }

  AppendResult Restore(const Slices& batches, std::int64_t end = kFar + 1) {
    AppendResult out{.error = kRequestTimedOut};
    partition_->Restore({Flatten(batches), kStart, end},
                        [&](AppendResult result) { out = std::move(result); });
    Run();
    return out;
  }
  void EndRestore() {
    settings_.restoring = false;
    partition_->log().SetSettings(settings_);
  }
  ReadResult Read(Replica& replica, std::int64_t offset = kStart) {
    ReadResult out{.error = kRequestTimedOut};
    replica.Read({offset, 1 << 20, true, Isolation::kReadCommitted},
                 [&](ReadResult result) { out = std::move(result); });
    Run();
    return out;
  }
  void ExpectWhole(Replica& replica) {
    const ReadResult read = Read(replica);
    const Slices log = SparseLog();
    EXPECT_EQ(WithoutEpochs(read.records), WithoutEpochs({log.begin() + 1, log.end()}));
    EXPECT_EQ(read.aborted, (std::vector<AbortedFrom>{{7, 110}}));
    EXPECT_EQ(read.log_start_offset, kStart);
    EXPECT_EQ(read.last_stable_offset, kFar + 1);
    EXPECT_EQ(Read(replica, kStart - 1).error, kOffsetOutOfRange);
  }

  metadata::TopicSettings settings_{.message_bytes_max = 1000,
                                    .segment_bytes = 1 << 20,
                                    .segment_ms = 1'000'000,
                                    .index_interval_bytes = 4096,
                                    .restoring = true};
};

TEST_F(ReplicaRestore, NothingIsTakenIfAJournalIsTooSmallForABatch) {
  journals_[kSelf.broker] = wal::kBatchHeaderBytes;
  EXPECT_EQ(Restore(SparseLog()).error, kMessageTooLarge);
  EXPECT_EQ(partition_->Status().high_watermark, 0);
}

TEST_F(ReplicaRestore, BatchesKeepTheirOffsetsAndBytesThroughARestart) {
  EXPECT_EQ(Restore(SparseLog()).base_offset, kFar + 1);
  ExpectWhole(*partition_);
  EXPECT_EQ(wal::ParseBatchHeader(Read(*partition_).records.at(0).bytes())->leader_epoch, 1);
  const wal::Manifest manifest = Checkpoint();
  EXPECT_EQ(manifest.segments.size(), 3U) << "an index counts offsets in 32 bits";
  ExpectWhole(Open(manifest)->replica());
}

TEST_F(ReplicaRestore, AnAnswerBeginsWithAGapOnlyAtTheEnd) {
  Slices log = SparseLog();
  log.push_back(Gap(kFar + 1, kFar + 5));
  Restore(log, kFar + 5);
  const auto first_at = [&](Replica& replica, std::int64_t offset) {
    return wal::ParseBatchHeader(Read(replica, offset).records.at(0).bytes())->base_offset;
  };
  EXPECT_EQ(first_at(*partition_, 113), kFar);
  const auto restarted = Open(Checkpoint());
  Read(restarted->replica(), 112);
  EXPECT_EQ(first_at(restarted->replica(), 113), kFar);
  EXPECT_EQ(first_at(restarted->replica(), kFar + 1), kFar + 1);
}

TEST_F(ReplicaRestore, AnEmptyLogKeepsItsStart) {
  EXPECT_EQ(Restore({}, kStart).base_offset, kStart);
  const PartitionStatus again = Open(Checkpoint())->replica().Status();
  EXPECT_EQ(again.log_start_offset, kStart);
  EXPECT_EQ(again.high_watermark, kStart);
  EndRestore();
  EXPECT_EQ(Produce()->value().base_offset, kStart);
}

TEST_F(ReplicaRestore, AFullInstallCopiesTheLog) {
  Restore(SparseLog());
  const raft::LogStart start{.index = group_->status().applied, .term = Term{1}};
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
    ReadabilityWatch session(other->replica());
    EXPECT_TRUE(session.readable());
    other->AdoptInstall(start, record.value(), [](const Status& done) { EXPECT_TRUE(done); });
    EXPECT_FALSE(session.readable())
        << "fetch sessions are notified before the folders are swapped";
  });
  scheduler_.RunFor(std::chrono::seconds(1));
  ExpectWhole(other->replica());
}

TEST_F(ReplicaRestore, CompactionTakesTheEmptyBatchesAway) {
  Restore(SparseLog());
  settings_.compacts = true;
  EndRestore();
  Checkpoint();
  CompactLog(partition_->log(), gate_.permit(), {.map_bytes_max = 1 << 16},
             PlanCompaction(partition_->log()).value(),
             [](const auto& outcome) { EXPECT_TRUE(outcome); });
  scheduler_.RunFor(std::chrono::seconds(2));
  const Slice left = Flatten(Read(*partition_).records);
  EXPECT_EQ(wal::ParseBatchHeader(left.bytes())->base_offset, 111);
  EXPECT_TRUE(left.text().contains(WithoutEpochs({SparseLog()[3]}).substr(16)));
}

TEST_F(ReplicaRestore, ARequestMayBeRepeatedOrComeTooEarly) {
  const Slices log = SparseLog();
  EXPECT_EQ(Restore({log[2], log[3]}).base_offset, kStart);
  EXPECT_EQ(Restore({log[0], log[1]}).base_offset, 111);
  EXPECT_EQ(Restore({log[0], log[1], log[2]}).base_offset, 112);
  EXPECT_EQ(Restore({}).base_offset, 112);
  Restore(log);
  ExpectWhole(*partition_);
}

TEST_F(ReplicaRestore, WithoutRoomNothingIsClaimed) {
  Restore({});
  store_.SetRoom(0);
  EXPECT_EQ(Restore(SparseLog()).error, kNotEnoughReplicas);
  store_.SetRoom(SIZE_MAX);
  Restore(SparseLog());
  ExpectWhole(*partition_);
}

TEST_F(ReplicaRestore, NobodyElseWritesMeanwhile) {
  EXPECT_EQ(Produce()->value().error, kNotEnoughReplicas);
  std::optional<KafkaError> marked;
  partition_->AppendMarker({.producer_id = 7, .producer_epoch = 0},
                           [&](const AppendResult& result) { marked = result.error; });
  EXPECT_EQ(marked, kNotEnoughReplicas);
  EndRestore();
  EXPECT_EQ(Restore(SparseLog()).error, kPolicyViolation);
  EXPECT_EQ(partition_->Status().high_watermark, 0);
}

// Produce() has the id, epoch and sequence of the last restored batch.
TEST_F(ReplicaRestore, ANewProducerWithARestoredIdIsNoDuplicate) {
  Restore(SparseLog());
  EXPECT_TRUE(Open(Checkpoint())->replica().Producers().empty());
  EndRestore();
  EXPECT_EQ(Produce()->value().base_offset, kFar + 1);
  // As a leader would that has not heard yet that the restore ended.
  settings_.restoring = true;
  partition_->log().SetSettings(settings_);
  EXPECT_EQ(Restore({}).error, kPolicyViolation);
  EXPECT_EQ(partition_->Producers().size(), 1U);
}

TEST_F(ReplicaRestore, WhatWouldFenceOrStallAReplicaIsRefused) {
  const auto changed = [](const Slice& batch, auto change) {
    wal::BatchHeader header = *wal::ParseBatchHeader(batch.bytes());
    change(header);
    return wal::MakeBatch(header, batch.bytes().subspan(wal::kBatchHeaderBytes));
  };
  const Slice first = OfProducer(kStart, true);
  const Slices bad[] = {{changed(first, [](auto& header) { header.attributes |= 0x20; })},
                        {changed(first, [](auto& header) { header.attributes |= 7; })},
                        {changed(first, [](auto& header) { header.producer_id = -1; })},
                        {changed(first, [](auto& header) { header.record_count = 2; })},
                        {first.Sub(0, first.size() - 1)},
                        {first, Gap(kStart + 2, kStart + 5)},
                        {Gap(kStart - 1, kStart + 1)},
                        {Gap(kFar, kFar + 2)}};
  for (const Slices& batches : bad) EXPECT_EQ(Restore(batches).error, kInvalidRecord);
  EXPECT_EQ(Restore({Records({.base_offset = kStart}, std::string(1000, 'k'))}).error,
            kMessageTooLarge);
  EXPECT_EQ(partition_->Status().high_watermark, 0);
  EXPECT_TRUE(fences_.empty());
}

}  // namespace
}  // namespace kronika::broker
