// Batches that reach their segment before they are committed (SAFETY A19).
#include <gtest/gtest.h>

#include "base/crc32c.h"
#include "log_world.h"

namespace kronika::wal::write_ahead_test {
namespace {

// The log has one batch, at offset 0, and a durable manifest. Offset n is entry n + 1.
class WriteAheadTest : public testing::Test {
 protected:
  void SetUp() override {
    Commit(Batch(0));
    Store();
  }
  static Slice Batch(std::int64_t offset, std::int32_t epoch = 1) {
    RecordBuilder builder({.base_offset = offset, .leader_epoch = epoch});
    const std::string value(500, static_cast<char>('a' + epoch));
    builder.Add({.timestamp = offset, .value = value});
    return builder.Build();
  }
  void Commit(Slice batch) { world_.AppendBuilt(std::move(batch), 0); }
  void Store() {
    ASSERT_TRUE(world_.Checkpoint());
    world_.log().ahead().OnLastSegmentStored()();
  }
  AheadAnswer Ask(const Slices& batches) {
    AheadRequest request{.run_from = {}};
    Index index{world_.journal().size()};
    for (const Slice& batch : batches) request.batches.push_back({batch, ++index});
    answer_ = Fail(ErrorCode::kTimedOut, "no answer");
    return world_.log().ahead().Write(
        std::move(request), [this](Result<RunReferences> answer) { answer_ = std::move(answer); });
  }
  Result<RunReferences> Write(const Slices& batches) {
    EXPECT_EQ(Ask(batches), AheadAnswer::kTaken);
    world_.Settle();
    return answer_;
  }
  bool Holds(const RunReferences& references) {
    return !references.empty() && std::ranges::all_of(references, [&](const auto& each) {
      const auto& [path, position, bytes, crc] = each.second;
      const std::string file = world_.disk().ReadAll(path).value_or("");
      return file.size() >= position + bytes &&
             crc32c::Value(AsBytes(file).subspan(position, bytes)) == crc;
    });
  }
  void CrashWith(const Slices& referred_to) {
    for (const Slice& batch : referred_to)
      world_.written_ahead.batches.push_back(ParseBatchHeader(batch.bytes()).value());
    world_.Crash({.keep_block = 0, .keep_size = 0, .keep_name = 0});
  }
  std::size_t BatchesInFirstFile() {
    const std::string path = kDirectory + "/" + SegmentFileName(0, SegmentFile::kLog);
    return world_.disk().ReadAll(path).value_or("").size() / Batch(0).size();
  }

  LogWorld world_{1, SmallOptions()};
  Result<RunReferences> answer_;
};

TEST_F(WriteAheadTest, EarlyRemovalSparesTheBytesThatTheJournalRefersTo) {
  world_.options().segment_bytes = 1 << 20;
  world_.Restart();
  for (int offset = 1; offset < 10; ++offset) Commit(Batch(offset));
  world_.Settle();
  Thunk stored = world_.log().OnManifestStored();
  Store();
  stored();
  Slices run;
  for (int offset = 10; offset < 30; ++offset) run.push_back(Batch(offset));
  const auto references = Write(run).value();
  for (const Slice& batch : run) Commit(batch);
  for (const char* when : {"before a crash", "after a crash"}) {
    SCOPED_TRACE(when);
    world_.Settle();
    world_.log().SetLogStart(30);
    EXPECT_EQ(world_.log().RemoveDeletedEarly(30), kBlockBytes);
    world_.Settle();
    EXPECT_TRUE(Holds(references));
    CrashWith(run);
  }
}

TEST_F(WriteAheadTest, CommittedBatchesAreRestoredByTheirSizeAlone) {
  const auto references = Write({Batch(1), Batch(2), Batch(3)}).value();
  world_.written_ahead.committed_bytes = static_cast<std::uint32_t>(2 * Batch(0).size());
  CrashWith({Batch(3)});
  const std::uint64_t before = world_.disk().counters().bytes_written;
  for (const int offset : {1, 2, 3}) {
    EXPECT_TRUE(world_.log().HasWrittenAhead());
    Commit(Batch(offset));
    bool written = false;
    world_.log().WhenPendingBelow(0, [&](const Status& status) { written = status.has_value(); });
    world_.Settle();
    EXPECT_TRUE(written);
    EXPECT_TRUE(Holds(references));
  }
  EXPECT_FALSE(world_.log().HasWrittenAhead());
  EXPECT_LT(world_.disk().counters().bytes_written - before, Batch(0).size());
  world_.ExpectSame();
}

TEST_F(WriteAheadTest, EachByteIsWrittenOnceAndReadOnlyWhenCommitted) {
  const std::uint64_t before = world_.disk().counters().bytes_written;
  Commit(Batch(1));  // too little for a chunk
  const auto references = Write({Batch(2), Batch(3)}).value();
  EXPECT_EQ(references.size(), 2U);
  EXPECT_TRUE(Holds(references));
  EXPECT_EQ(world_.log().end_offset(), 2);
  world_.ExpectSame();
  Commit(Batch(2));
  Commit(Batch(3));
  world_.Settle();
  EXPECT_EQ(world_.disk().counters().bytes_written - before, 3 * Batch(0).size());
  ASSERT_TRUE(world_.Checkpoint());
  CrashWith({});
  EXPECT_TRUE(world_.Verify());
  world_.ExpectSame();
}

TEST_F(WriteAheadTest, ReferencesOutlastPowerLossCheckpointsAndTheNextStart) {
  const auto references = Write({Batch(1), Batch(2), Batch(3)}).value();
  ASSERT_TRUE(Write({Batch(1), Batch(2), Batch(3), Batch(4)}));  // never recorded
  CrashWith({Batch(1), Batch(2), Batch(3)});
  Commit(Batch(1));
  ASSERT_TRUE(world_.Checkpoint());
  EXPECT_EQ(world_.manifest().segments.back().bytes, 2 * Batch(0).size());
  EXPECT_TRUE(Holds(references));
  EXPECT_EQ(BatchesInFirstFile(), 4U);
}

TEST_F(WriteAheadTest, ASmallerSegmentSizeMovesNoBatchThatIsReferredTo) {
  const auto references = Write({Batch(1), Batch(2)}).value();
  world_.options().segment_bytes = 600;
  CrashWith({Batch(1), Batch(2)});
  for (int offset = 1; offset <= 3; ++offset) Commit(Batch(offset));
  ASSERT_TRUE(world_.Checkpoint());
  EXPECT_TRUE(Holds(references));
  EXPECT_EQ(world_.manifest().segments.back().base_offset, 3);
  world_.ExpectSame();
}

TEST_F(WriteAheadTest, AnotherLeadersBatchesTakeThePlaceOnlyOnceOneIsApplied) {
  const auto references = Write({Batch(1), Batch(2), Batch(3)}).value();
  Commit(Batch(1));
  EXPECT_FALSE(Write({Batch(2, 2)})) << "the journal's cut may not be durable yet";
  EXPECT_TRUE(Holds(references));
  Commit(Batch(2, 2));
  EXPECT_TRUE(Holds(Write({Batch(3, 2)}).value()));
  Commit(Batch(3, 2));
  ASSERT_TRUE(world_.Checkpoint());
  CrashWith({});
  world_.ExpectSame();
}

TEST_F(WriteAheadTest, ALaterEpochCutsWhatWasNeverCommitted) {
  ASSERT_TRUE(Write({Batch(1), Batch(2)}));
  Commit(Batch(1));
  world_.log().BeginEpoch(2);
  world_.Settle();
  EXPECT_EQ(BatchesInFirstFile(), 2U);
}

TEST_F(WriteAheadTest, ANewSegmentTakesNothingUntilAManifestNamesIt) {
  for (int offset = 1; offset < 10; ++offset) Commit(Batch(offset));
  EXPECT_FALSE(Write({Batch(10), Batch(11)})) << "they begin a segment";
  for (int offset = 10; offset < 12; ++offset) Commit(Batch(offset));
  world_.Settle();
  ASSERT_EQ(world_.log().segment_count(), 2U);
  ASSERT_EQ(Ask({Batch(12)}), AheadAnswer::kNeedsManifest);
  Store();
  EXPECT_TRUE(Holds(Write({Batch(12)}).value()));
}

TEST_F(WriteAheadTest, AnOrdinaryCheckpointsManifestIsEnoughOnceItIsDurable) {
  for (int offset = 1; offset < 12; ++offset) Commit(Batch(offset));
  ASSERT_TRUE(world_.Checkpoint());
  Thunk stored = world_.log().OnManifestStored();
  ASSERT_TRUE(world_.Checkpoint());
  ASSERT_EQ(Ask({Batch(12)}), AheadAnswer::kNeedsManifest);
  stored();
  EXPECT_TRUE(Holds(Write({Batch(12)}).value()));
}

TEST_F(WriteAheadTest, RetentionLeavesTheSegment) {
  const auto references = Write({Batch(1)}).value();
  world_.log().SetLogStart(1);
  ASSERT_TRUE(world_.Checkpoint());
  world_.log().ReplacedSoFar()();
  world_.Settle();
  EXPECT_TRUE(Holds(references));
}

TEST_F(WriteAheadTest, AFailedSyncGivesNoReferenceAndFailsTheLog) {
  world_.disk().Inject({.call = DiskFault::Call::kSync});
  const auto failed = Write({Batch(1)});
  ASSERT_FALSE(failed);
  EXPECT_EQ(failed.error().code, ErrorCode::kIo);
  EXPECT_TRUE(world_.log().failure());
  EXPECT_EQ(Ask({Batch(1)}), AheadAnswer::kRefused);
}

TEST_F(WriteAheadTest, ALogThatEndsAnswersItsRequest) {
  ASSERT_EQ(Ask({Batch(1)}), AheadAnswer::kTaken);
  world_.DestroyLog();
  world_.Settle();
  ASSERT_FALSE(answer_);
  EXPECT_EQ(answer_.error().code, ErrorCode::kShutdown);
}

}  // namespace
}  // namespace kronika::wal::write_ahead_test
