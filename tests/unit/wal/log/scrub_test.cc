// Digests and repairs of two logs with the same batches, each on a simulated disk of its own.
#include <gtest/gtest.h>

#include "compaction_world.h"
#include "wal/log/log_core.h"
#include "wal/log/scrub/digest.h"
#include "wal/log/scrub/repair.h"
#include "wal/log/segment/names.h"

namespace kronika::wal {
namespace {

LogOptions OtherCuts() {
  LogOptions options = SmallOptions();
  options.segment_bytes = 4500;
  options.chunk_bytes_min = 500;
  return options;
}

class Replicas : public testing::Test {
 protected:
  void Append(const CompactionWorld::NewBatch& batch) {
    own.AppendKeyed(batch);
    Replicate();
  }
  void Replicate() {
    while (peer.journal().size() < own.journal().size())
      peer.AppendBuilt(own.journal()[peer.journal().size()].batch, own.now_ms);
    peer.last_batches = own.last_batches;
  }
  void Fill(int batches, std::size_t keys = 20) {
    for (int i = 0; i < batches; ++i) own.AppendRandom(keys);
    Replicate();
    // Synced, or a crash could forget the segments that a test damages and repairs.
    ASSERT_TRUE(own.Wait<void>(
        [&](auto done) { own.Take(CompactionWorld::Store::kSynced, std::move(done)); }));
    ASSERT_TRUE(peer.TakeCheckpoint());
  }

  static Result<std::uint64_t> Digest(CompactionWorld& world, OffsetRange range) {
    return world.Wait<std::uint64_t>(
        [&](auto done) { LogDigests(world.log()).OfBatches(range, nullptr, std::move(done)); });
  }
  static Result<std::uint64_t> Scrub(CompactionWorld& world) {
    return Digest(world, {0, world.log().end_offset()});
  }
  static std::uint64_t FoldDigest(CompactionWorld& world, const FoldRange& fold) {
    return world
        .Wait<std::uint64_t>(
            [&](auto done) { LogDigests(world.log()).OfFold(fold, nullptr, std::move(done)); })
        .value();
  }
  std::string PathOf(std::size_t segment, SegmentFile file) {
    return kDirectory + "/" + SegmentFileName(own.manifest().segments[segment].base_offset, file);
  }

  Status RepairOnce() {
    const auto fetch = [this](OffsetRange range, Done<FetchedRange> done) {
      auto fetched = peer.Wait<FetchedRange>(
          [&](auto read) { LogRepair(peer.log()).ReadForPeer(range, std::move(read)); });
      if (fetched) fetched_bytes += fetched->batches.size();
      own.loop().Post([done = std::move(done), fetched]() mutable { done(fetched); });
    };
    const auto make_durable = [this](Done<void> done) {
      own.Take(CompactionWorld::Store::kSynced, std::move(done));
    };
    return own.Wait<void>(
        [&](auto done) { LogRepair(own.log()).Repair(0, {fetch, make_durable}, std::move(done)); });
  }
  void ExpectFoundAndRepaired() {
    const auto found = Scrub(own);
    ASSERT_FALSE(found);
    ASSERT_EQ(found.error().code, ErrorCode::kCorruption);
    while (LogRepair::FindDamage(own.log())) {
      const Status repaired = RepairOnce();
      ASSERT_TRUE(repaired) << repaired.error().Describe();
    }
    EXPECT_TRUE(Scrub(own));
    own.CrashAndForget();
    EXPECT_TRUE(Scrub(own));
    own.CheckAgainstModel();
  }

  CompactionWorld own{1};
  CompactionWorld peer{2, OtherCuts()};
  std::size_t fetched_bytes = 0;
};

TEST_F(Replicas, DigestsDoNotDependOnSegmentsOrOnWhatIsWritten) {
  Fill(100);
  peer.Restart();
  Append({{{"key", "value"}}});
  const std::int64_t end = own.log().end_offset();
  ASSERT_LT(own.log().written_offset(), end);
  ASSERT_TRUE(peer.TakeCheckpoint());
  for (std::int64_t from = 0; from < end; from += 17) {
    EXPECT_EQ(Digest(own, {from, end}).value(), Digest(peer, {from, end}).value());
    EXPECT_EQ(Digest(own, {from, from + 1}).value(), Digest(peer, {from, from + 1}).value());
    EXPECT_NE(Digest(own, {from, end}).value(), Digest(peer, {from, end - 1}).value());
  }
}

TEST_F(Replicas, FoldsAreEqualHoweverFarEachHasCompacted) {
  own.delete_retention_ms = 0;
  for (int round = 0; round < 3; ++round) {
    Fill(100, 60);
    own.CompactAll();
    if (round == 1) peer.CompactAll();
    own.Restart();
    const std::int64_t end =
        std::max(own.log().bounds().compacted_to, peer.log().bounds().compacted_to);
    ASSERT_GT(end, 0);
    const std::uint64_t digest = FoldDigest(own, {{0, end}, end});
    EXPECT_EQ(digest, FoldDigest(peer, {{0, end}, end}));
    EXPECT_EQ(digest, FoldDigest(peer, {{0, end}, end, 300})) << "with a small map";
    EXPECT_EQ(digest,
              FoldDigest(own, {{0, end / 2}, end}) + FoldDigest(peer, {{end / 2, end}, end}));
    EXPECT_NE(digest, FoldDigest(peer, {{0, end - 20}, end - 20}));
    const OffsetRange rest{end, own.log().end_offset()};
    EXPECT_EQ(Digest(own, rest).value(), Digest(peer, rest).value());
  }
}

TEST_F(Replicas, APassOfCompactionTellsHowFarItReached) {
  Fill(100);
  EXPECT_EQ(own.log().bounds().compacted_to, 0);
  ASSERT_TRUE(own.Compact(300));
  const OffsetRange rest{own.log().bounds().dense_from, own.log().end_offset()};
  EXPECT_GE(own.log().bounds().compacted_to, rest.from);
  EXPECT_EQ(Digest(own, rest).value(), Digest(peer, rest).value());
}

TEST_F(Replicas, ADamagedChunkIsWrittenOverAndNoMoreIsFetched) {
  Fill(100);
  const std::string before = own.disk().ReadAll(PathOf(1, SegmentFile::kLog)).value();
  ASSERT_TRUE(own.disk().Corrupt(PathOf(1, SegmentFile::kLog), 2000));
  ExpectFoundAndRepaired();
  EXPECT_EQ(own.disk().ReadAll(PathOf(1, SegmentFile::kLog)).value(), before);
  EXPECT_LE(fetched_bytes, own.options().chunk_bytes_max);
}

TEST_F(Replicas, OneScrubFindsEveryDamagedChunkAlsoOfTheLastSegment) {
  Fill(100);
  const std::size_t last = own.manifest().segments.size() - 1;
  for (const std::size_t segment : {std::size_t{0}, last})
    ASSERT_TRUE(own.disk().Corrupt(PathOf(segment, SegmentFile::kLog), 3));
  own.disk().WriteAll(PathOf(1, SegmentFile::kLog), "cut short");
  own.Restart();
  ExpectFoundAndRepaired();
}

TEST_F(Replicas, ALogWhoseLastIndexesAreLostIsWrittenToInSpiteOfADamagedChunk) {
  Fill(100);
  const auto last = own.manifest().segments.back();
  const std::size_t number = own.manifest().segments.size() - 1;
  ASSERT_TRUE(own.disk().Corrupt(PathOf(number, SegmentFile::kLog), 3));
  own.Stop();
  own.disk().WriteAll(PathOf(number, SegmentFile::kIndex), "");
  own.disk().WriteAll(PathOf(number, SegmentFile::kTimeIndex), "");
  own.Start();
  Fill(1);
  EXPECT_TRUE(LogRepair::FindDamage(own.log())) << "the indexes were made again";
  EXPECT_GE(own.manifest().segments[number].max_timestamp, last.max_timestamp);
  ExpectFoundAndRepaired();
}

TEST_F(Replicas, IndexesOfAnEarlierLifeAreSyncedWhenTheirSegmentEnds) {
  for (int i = 0; i < 10; ++i) own.Append(1, 400, 1000);  // only the first raises the largest time
  ASSERT_TRUE(own.Checkpoint());
  own.Restart();
  own.Append(1, 5000, 1000);
  ASSERT_TRUE(own.Checkpoint());
  ASSERT_EQ(own.manifest().segments.size(), 2U);
  own.Crash({.keep_block = 0});
  EXPECT_TRUE(Scrub(own));
}

// The repair renames a file over the index that the checkpoint has open.
TEST(IndexRepair, FailsNoCheckpointWheneverThatBegins) {
  for (int step = 0; step < 100; ++step) {
    CompactionWorld world(1);
    for (int i = 0; i < 10; ++i) world.Append(1, 400, 1000);
    ASSERT_TRUE(world.Checkpoint());
    world.Restart();
    world.Append(1, 5000, 1000);
    world.Settle();
    ASSERT_TRUE(
        world.disk().Corrupt(kDirectory + "/" + SegmentFileName(0, SegmentFile::kIndex), 5));
    ASSERT_FALSE(world.Wait<std::uint64_t>(
        [&](auto done) { LogDigests(world.log()).OfBatches({0, 10}, nullptr, std::move(done)); }));
    const auto make_durable = [&](Done<void> done) {
      world.Take(CompactionWorld::Store::kSynced, std::move(done));
    };
    Status checkpointed;
    world.loop().RunAfter(std::chrono::microseconds(50 * step), [&] {
      make_durable([&](Status status) { checkpointed = std::move(status); });
    });
    const Status repaired = world.Wait<void>([&](auto done) {
      LogRepair(world.log()).Repair(0, {nullptr, make_durable}, std::move(done));
    });
    world.Settle();
    ASSERT_TRUE(checkpointed) << step << ": " << checkpointed.error().Describe();
    ASSERT_TRUE(repaired) << step << ": " << repaired.error().Describe();
  }
}

// An install swaps the folders after Close. A late repair would create the old folder again.
TEST(IndexRepair, TouchesNoFileAfterTheLogIsClosed) {
  for (int step = 0; step < 100; ++step) {
    CompactionWorld world(1);
    for (int i = 0; i < 10; ++i) world.Append(1, 400, 1000);
    world.Append(1, 5000, 1000);
    ASSERT_TRUE(world.Checkpoint());
    world.Restart();
    const std::string index = kDirectory + "/" + SegmentFileName(0, SegmentFile::kIndex);
    ASSERT_TRUE(world.disk().Corrupt(index, 5));
    ASSERT_FALSE(world.Wait<std::uint64_t>(
        [&](auto done) { LogDigests(world.log()).OfBatches({0, 10}, nullptr, std::move(done)); }));
    LogRepair(world.log())
        .Repair(0, {nullptr, [](Done<void> done) { done({}); }}, [](const Status&) {});
    world.scheduler().RunFor(std::chrono::microseconds(50 * step));
    ASSERT_TRUE(world.Wait<void>([&](auto done) { world.log().Close(std::move(done)); }));
    const std::string closed = world.disk().ReadAll(index).value();
    world.Settle();
    ASSERT_EQ(world.disk().ReadAll(index).value(), closed) << step;
  }
}

TEST_F(Replicas, ADeletedIndexOfTheLastSegmentFailsNoCheckpoint) {
  for (const bool is_open : {true, false}) {
    Fill(20);
    const LogEnvironment& environment = CoreOf(own.log())->environment;
    for (const SegmentFile file : {SegmentFile::kIndex, SegmentFile::kTimeIndex}) {
      const std::string path = PathOf(own.manifest().segments.size() - 1, file);
      ASSERT_TRUE(
          own.Wait<void>([&](auto done) { environment.files.Remove(path, std::move(done)); }));
      if (!is_open) environment.open_files.Forget(path);
    }
    ASSERT_NO_FATAL_FAILURE(Fill(100));
    EXPECT_TRUE(LogRepair::FindDamage(own.log()));
    ExpectFoundAndRepaired();
  }
}

TEST_F(Replicas, AReaderFindsDamageToo) {
  Fill(100);
  ASSERT_TRUE(own.disk().Corrupt(PathOf(0, SegmentFile::kLog), 100));
  ASSERT_FALSE(own.Read(0));
  ASSERT_TRUE(LogRepair::FindDamage(own.log()));
  ASSERT_TRUE(RepairOnce());
  own.ExpectSame();
}

TEST_F(Replicas, AScanThatARepairOvertakesFindsNoDamage) {
  Fill(100);
  own.loop_options().background_delay_max = std::chrono::seconds(1);  // where a scan checks sums
  own.Restart();
  const OffsetRange all{0, own.log().end_offset()};
  const std::uint64_t sound = Digest(own, all).value();
  ASSERT_TRUE(own.disk().Corrupt(PathOf(0, SegmentFile::kLog), 2000));
  ASSERT_FALSE(Scrub(own));
  const auto overtaken = own.Wait<std::uint64_t>([&](auto done) {
    LogDigests(own.log()).OfBatches(all, nullptr, std::move(done));
    own.scheduler().RunFor(std::chrono::milliseconds(50));  // it has read the damaged bytes
    EXPECT_TRUE(RepairOnce());
  });
  EXPECT_EQ(overtaken.value_or(0), sound);
  EXPECT_FALSE(LogRepair::FindDamage(own.log()));
}

TEST_F(Replicas, IndexesAndLoadedSumsAreMadeAgainWithoutAPeer) {
  Fill(100);
  const std::string index = own.disk().ReadAll(PathOf(0, SegmentFile::kIndex)).value();
  ASSERT_TRUE(own.disk().Corrupt(PathOf(0, SegmentFile::kIndex), 5));
  ASSERT_TRUE(own.disk().Corrupt(PathOf(1, SegmentFile::kTimeIndex), 5));
  ASSERT_TRUE(own.disk().Corrupt(PathOf(2, SegmentFile::kSums), 40));
  ExpectFoundAndRepaired();
  EXPECT_EQ(own.disk().ReadAll(PathOf(0, SegmentFile::kIndex)).value(), index);
  EXPECT_EQ(fetched_bytes, 0U);
}

TEST_F(Replicas, ASegmentWithoutItsSumsIsCopiedAndCountsAsNotCompacted) {
  Fill(100);
  ASSERT_TRUE(own.disk().Corrupt(PathOf(1, SegmentFile::kSums), 40));
  own.Restart();
  ExpectFoundAndRepaired();
  EXPECT_LE(fetched_bytes, own.options().segment_bytes);
  EXPECT_EQ(own.log().bounds().compacted_to, 0);
  own.ExpectSame();
}

TEST_F(Replicas, ASegmentThatTheLogStartsInIsCopiedFromThere) {
  Fill(100);
  const std::int64_t start = own.manifest().segments[1].base_offset - 3;
  for (CompactionWorld* world : {&own, &peer}) {
    world->log().SetLogStart(start);
    world->log().SettleCompacted();
    ASSERT_TRUE(world->TakeCheckpoint());
  }
  ASSERT_GT(peer.log().bounds().first, 0);
  ASSERT_TRUE(own.disk().Corrupt(PathOf(0, SegmentFile::kLog), 100));
  ASSERT_FALSE(Scrub(own));
  ASSERT_TRUE(RepairOnce());
  own.Restart();
  const OffsetRange all{start, own.log().end_offset()};
  EXPECT_EQ(Digest(own, all).value(), Digest(peer, all).value());
}

TEST_F(Replicas, ARangeThatOnlyThePeerHasCompactedIsCopied) {
  Fill(100);
  peer.CompactAll();
  Fill(60);
  ASSERT_TRUE(own.disk().Corrupt(PathOf(1, SegmentFile::kLog), 100));
  ExpectFoundAndRepaired();
}

TEST_F(Replicas, ARangeThatOnlyThisOneHasCompactedIsCompactedAgain) {
  Fill(100);
  own.CompactAll();
  own.Settle();
  ASSERT_TRUE(own.disk().Corrupt(PathOf(0, SegmentFile::kLog), 30));
  ExpectFoundAndRepaired();
  own.CompactAll();
  own.CheckAgainstModel();
}

TEST_F(Replicas, ARangeWhoseTombstoneThePeerHasDroppedNeedsANewCopy) {
  Append({{{"gone", "1"}}});
  Fill(60);
  const std::int64_t tombstone = own.log().end_offset();
  Append({{{"gone", std::nullopt}}});
  peer.delete_retention_ms = 0;
  for (int pass = 0; pass < 2; ++pass) {
    Fill(60);
    peer.CompactAll();
  }
  ASSERT_GE(CoreOf(peer.log())->identity.removal_horizon, tombstone);
  Fill(60);
  std::size_t segment = 0;
  while (own.manifest().segments[segment + 1].base_offset <= tombstone) ++segment;
  ASSERT_GT(segment, 0U);
  ASSERT_TRUE(own.disk().Corrupt(PathOf(segment, SegmentFile::kLog), 100));
  ASSERT_FALSE(Scrub(own));
  const Status repaired = RepairOnce();
  ASSERT_FALSE(repaired);
  EXPECT_EQ(repaired.error().code, ErrorCode::kUnsupported);
}

TEST_F(Replicas, AnInstallThatHasYetToSendACopiedSegmentEnds) {
  Fill(100);
  ASSERT_TRUE(own.disk().Corrupt(PathOf(1, SegmentFile::kSums), 4));
  own.Restart();
  CompactionWorld follower(3);
  int piece = 0;
  const Staged staged = Stream(own, follower, [&] {
    if (++piece != 3) return;
    ASSERT_FALSE(Scrub(own));
    ASSERT_TRUE(RepairOnce());
  });
  ASSERT_FALSE(staged.manifest);
  EXPECT_EQ(staged.manifest.error().code, ErrorCode::kUnavailable);
}

TEST_F(Replicas, RetentionTakesWhatAnInstallHasSent) {
  Fill(100);
  CompactionWorld follower(3);
  const std::int64_t start = own.manifest().segments.back().base_offset;
  std::set<std::int64_t> firsts;
  const Staged staged = Stream(own, follower, [&] {
    own.log().SetLogStart(start);
    own.log().SettleCompacted();
    firsts.insert(own.log().bounds().first);
  });
  ASSERT_TRUE(staged.manifest) << staged.manifest.error().Describe();
  EXPECT_EQ(FirstOffset(*staged.manifest), 0);
  EXPECT_EQ(firsts.size(), own.manifest().segments.size());
}

TEST_F(Replicas, APeerThatIsDamagedTooGivesNothing) {
  Fill(100);
  const std::string first = PathOf(0, SegmentFile::kLog);
  ASSERT_TRUE(own.disk().Corrupt(first, 100));
  ASSERT_TRUE(peer.disk().Corrupt(first, 101));
  ASSERT_FALSE(Scrub(own));
  const Status repaired = RepairOnce();
  ASSERT_FALSE(repaired);
  EXPECT_EQ(repaired.error().code, ErrorCode::kCorruption);
  EXPECT_TRUE(LogRepair::FindDamage(own.log()));
}

}  // namespace
}  // namespace kronika::wal
