// Installs that bring only what a log lacks, and that go on where they were interrupted (SAFETY
// A10, C7).
#include <gtest/gtest.h>

#include "compaction_world.h"
#include "wal/log/segment/names.h"
#include "wal/log/snapshot/install_merge.h"

namespace kronika::wal::partial_install_test {
namespace {

class Pair {
 public:
  explicit Pair(std::uint64_t seed = 1) : leader(seed), follower(seed + 1000) {}

  // The follower gets the batches that it lacks from the journal.
  void Replicate() {
    for (std::size_t i = follower.journal().size(); i < leader.journal().size(); ++i)
      follower.AppendBuilt(leader.journal()[i].batch, leader.now_ms);
    follower.Settle();
  }
  void Fill(int batches) {
    for (int i = 0; i < batches; ++i) leader.Append(1 + i % 3, 120, leader.now_ms + i);
  }
  // Ends with kShutdown after `pieces_max` pieces. The writer lives on, as it does for its owner.
  Result<Manifest> Install(std::size_t pieces_max = SIZE_MAX) {
    KRONIKA_TRY(leader.Checkpoint());
    auto reader = leader.log().OpenInstall(leader.manifest());
    writer.reset();
    writer = std::make_unique<InstallWriter>(
        follower.environment(), follower.options(), GroupId{7}, kDirectory,
        InstallBase{follower.log().Weak(), proven, leader.manifest().applied, "origin",
                    [this](std::string_view) { return proven; }, users_});
    for (std::size_t pieces = 0; pieces < pieces_max; ++pieces) {
      auto piece = leader.Wait<InstallPiece>([&](auto done) { reader->Next(std::move(done)); });
      if (!piece) return std::unexpected(piece.error());
      why_full = reader->why_full();
      if (piece->header.empty())
        return follower.Wait<Manifest>([&](auto done) { writer->Finish(std::move(done)); });
      sent += TotalSize(piece->payload);
      KRONIKA_TRY(follower.Wait<void>([&](auto done) { writer->Write(*piece, std::move(done)); }));
      if (const auto rest = reader->Left()) sizes_told.push_back(sent + rest->bytes);
      if (pieces == 0) reader->TakeOffer(writer->offer());
    }
    return Fail(ErrorCode::kShutdown, "interrupted");
  }
  void CrashFollower() {
    writer.reset();
    users_ = std::make_shared<StagingUsers>();
    follower.Crash();
  }
  // The follower's log is the installed one from here on.
  void Adopt(const Manifest& installed) {
    follower.Stop();
    writer.reset();
    follower.manifest() = DecodeManifest(AsBytes(EncodeManifest(installed))).value();
    follower.Start();
    ASSERT_TRUE(follower.Wait<void>(
        [&](auto done) { AdoptStaged(follower.files(), installed, std::move(done)); }));
    const Status verified = follower.Verify();
    ASSERT_TRUE(verified) << verified.error().Describe();
  }
  void ExpectEqual() { EXPECT_EQ(follower.ReadAll(follower.log()), leader.ReadAll(leader.log())); }
  std::size_t BytesFrom(std::size_t batch) const {
    std::size_t out = 0;
    for (; batch < leader.journal().size(); ++batch) out += leader.journal()[batch].batch.size();
    return out;
  }
  // Enough of another key that all before it lies in closed segments.
  void Roll() {
    for (int i = 0; i < 8; ++i)
      leader.AppendKeyed({.records = {{"filler", std::string(1000, 'f')}}});
    ASSERT_TRUE(leader.TakeCheckpoint());
  }

  CompactionWorld leader, follower;
  bool proven = true;
  std::unique_ptr<InstallWriter> writer;
  std::size_t sent = 0;
  std::vector<std::size_t> sizes_told;  // after each piece: what was sent, and is said to be left
  std::string why_full;

 private:
  std::shared_ptr<StagingUsers> users_ = std::make_shared<StagingUsers>();
};

TEST(PartialInstall, SendsAndWritesOnlyWhatTheFollowerLacks) {
  for (const bool proven : {true, false}) {
    Pair pair;
    pair.proven = proven;
    pair.Fill(400);
    pair.Replicate();
    pair.Fill(100);
    const std::uint64_t written = pair.follower.disk().counters().bytes_written;
    const auto installed = pair.Install();
    ASSERT_TRUE(installed) << installed.error().Describe();
    EXPECT_EQ(pair.why_full, "");
    EXPECT_EQ(pair.sent, pair.BytesFrom(400));
    pair.follower.ExpectSame();  // nothing of it shows yet
    pair.Adopt(*installed);
    EXPECT_LT(pair.follower.disk().counters().bytes_written - written, 3 * pair.sent / 2);
    pair.ExpectEqual();
  }
}

TEST(PartialInstall, TellsWhatIsLeftOfWhatTheFollowerLacks) {
  Pair pair;
  pair.Fill(400);
  pair.Replicate();
  pair.Fill(300);
  ASSERT_TRUE(pair.Install());
  ASSERT_GT(pair.sizes_told.size(), 1U);
  for (const std::size_t size : pair.sizes_told) EXPECT_EQ(size, pair.sent);
}

TEST(PartialInstall, MayBringNoRecordAtAll) {
  Pair pair;
  pair.Fill(50);
  pair.Replicate();
  const auto installed = pair.Install();
  ASSERT_TRUE(installed) << installed.error().Describe();
  EXPECT_EQ(pair.sent, 0U);
  pair.Adopt(*installed);
  pair.ExpectEqual();
}

TEST(PartialInstall, OtherRecordsAreNotOverwritten) {
  Pair pair;
  pair.proven = false;
  pair.Fill(20);
  pair.Replicate();
  pair.follower.Append(1, 120, 5);
  pair.Fill(20);
  const auto installed = pair.Install();
  ASSERT_FALSE(installed);
  EXPECT_EQ(installed.error().code, ErrorCode::kFenced);
  pair.follower.ExpectSame();
}

TEST(PartialInstall, AFollowerBelowTheLogsStartBeginsThere) {
  Pair pair;
  pair.Fill(50);
  pair.Replicate();
  pair.Fill(150);
  ASSERT_TRUE(pair.leader.Checkpoint());
  pair.leader.log().SetLogStart(pair.leader.log().end_offset() - 40);
  const auto installed = pair.Install();
  ASSERT_TRUE(installed) << installed.error().Describe();
  EXPECT_LT(pair.sent, pair.BytesFrom(150));
  pair.Adopt(*installed);
  EXPECT_EQ(pair.follower.log().log_start_offset(), pair.leader.log().log_start_offset());
  pair.ExpectEqual();
}

// An earlier life wrote more than this one has applied.
TEST(PartialInstall, TheOwnLastSegmentIsCutToItsManifest) {
  Pair pair;
  pair.Fill(5);
  pair.Replicate();
  ASSERT_TRUE(pair.follower.Checkpoint());
  const std::string last = kDirectory + "/" + SegmentFileName(0, SegmentFile::kLog);
  const auto file = [&] {
    return pair.follower
        .Wait<std::unique_ptr<File>>(
            [&](auto done) { pair.follower.files().Open(last, {}, std::move(done)); })
        .value();
  };
  const std::uint64_t size = file()->Size();
  ASSERT_TRUE(pair.follower.Wait<void>([held = file(), size](auto done) {
    held->Write(size, {Slice::CopyOf("more")}, Durability::kSynced, std::move(done));
  }));
  pair.CrashFollower();
  pair.Fill(50);
  const Manifest installed = pair.Install().value();
  EXPECT_EQ(file()->Size(), size);
  pair.Adopt(installed);
  EXPECT_EQ(file()->Size(), size);
}

TEST(PartialInstall, WhatWasWrittenAheadStaysUntilTheAdoption) {
  Pair pair;
  pair.Fill(5);
  pair.Replicate();
  ASSERT_TRUE(pair.follower.Checkpoint());
  pair.follower.log().ahead().OnLastSegmentStored()();
  pair.Fill(50);
  const auto references = pair.follower.Wait<RunReferences>([&](auto done) {
    pair.follower.log().ahead().Write({{{pair.leader.journal()[5].batch, Index{6}}}, {}},
                                      std::move(done));
  });
  const PayloadReference ahead = references.value().at(Index{6});
  const Manifest installed = pair.Install().value();
  EXPECT_EQ(pair.follower.disk().ReadAll(ahead.path)->size(), ahead.position + ahead.bytes);
  pair.Adopt(installed);
  EXPECT_EQ(pair.follower.disk().ReadAll(ahead.path)->size(), ahead.position);
  pair.ExpectEqual();
}

TEST(PartialInstall, SurvivesACrashAtAnyPointOfItsAdoption) {
  for (std::uint64_t seed = 1; seed <= 60; ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    Pair pair(seed);
    pair.Fill(40);
    pair.Replicate();
    pair.Fill(40);
    const Manifest installed = pair.Install().value();
    ASSERT_TRUE(pair.follower.Close());
    bool adopted = false;
    AdoptStaged(pair.follower.files(), installed, [&](const Status&) { adopted = true; });
    for (std::uint64_t steps = 2 * seed; steps > 0 && !adopted; --steps)
      pair.follower.scheduler().Step();
    pair.writer.reset();
    pair.follower.Stop();
    pair.follower.disk().Crash({});
    pair.Adopt(installed);
    pair.ExpectEqual();
  }
}

TEST(PartialInstall, GoesOnWhereItWasInterrupted) {
  for (std::uint64_t seed = 1; seed <= 8; ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    Pair pair(seed);
    pair.proven = seed % 4 < 2;
    pair.Fill(seed % 2 == 0 ? 0 : 30);  // a first copy, too
    pair.Replicate();
    const std::size_t had = pair.leader.journal().size();
    pair.Fill(1000);
    for (int interruptions = 0; interruptions < 10; ++interruptions) {
      ASSERT_EQ(pair.Install(15 + pair.leader.rng().Below(10)).error().code, ErrorCode::kShutdown);
      if (pair.leader.rng().Chance(0.5)) pair.CrashFollower();
      pair.Fill(3);
    }
    const auto installed = pair.Install();
    ASSERT_TRUE(installed) << installed.error().Describe();
    EXPECT_LT(pair.sent, pair.BytesFrom(had) +
                             10 * (SmallOptions().segment_bytes + SmallOptions().chunk_bytes_max));
    pair.Adopt(*installed);
    pair.ExpectEqual();
  }
}

TEST(PartialInstall, WhatACrashLeftOfARemovedFolderIsNotResumed) {
  Pair pair;
  pair.Fill(300);
  ASSERT_FALSE(pair.Install(20));
  pair.CrashFollower();
  const std::string first =
      StagedDirectory(kDirectory, GroupId{7}) + "/" + SegmentFileName(0, SegmentFile::kLog);
  ASSERT_TRUE(pair.follower.Wait<void>(
      [&](auto done) { pair.follower.files().Remove(first, std::move(done)); }));
  ASSERT_FALSE(pair.Install());
  pair.Adopt(pair.Install().value());
  pair.ExpectEqual();
}

// The leader's tombstone comes with its time to go; the value that it deletes lies in the follower.
TEST(PartialInstall, ADeletedKeyStaysDeletedWhenTheFollowerCompacts) {
  Pair pair;
  pair.leader.AppendKeyed({.records = {{"gone", "old value"}}});
  pair.Replicate();
  pair.leader.AppendKeyed({.records = {{"gone", std::nullopt}}});
  pair.Roll();
  pair.leader.CompactAll();
  pair.Roll();
  const Manifest installed = pair.Install().value();
  ASSERT_EQ(pair.why_full, "");
  pair.Adopt(installed);
  pair.follower.now_ms += 2 * pair.follower.delete_retention_ms;
  CompactionTask task = pair.follower.Task();
  task.make_durable = [](Done<void> done) { done({}); };
  ASSERT_TRUE(pair.follower.Wait<CompactionOutcome>(
      [&](auto done) { pair.follower.log().Compact(std::move(task), std::move(done)); }));
  EXPECT_EQ(Fold(pair.follower.ReadAll(pair.follower.log())), Fold(pair.leader.written));
}

TEST(PartialInstall, AMissedDeletionMakesItAFullOne) {
  Pair pair;
  pair.leader.AppendKeyed({.records = {{"gone", "old value"}}});
  pair.Replicate();
  pair.leader.AppendKeyed({.records = {{"gone", std::nullopt}}});
  for (int passes = 0; passes < 2; ++passes) {
    pair.Roll();
    pair.leader.CompactAll();
    pair.leader.now_ms += 2 * pair.leader.delete_retention_ms;
  }
  pair.Adopt(pair.Install().value());
  EXPECT_EQ(pair.why_full,
            "compaction has removed a tombstone or transaction marker that the replica missed");
  EXPECT_EQ(Fold(pair.follower.ReadAll(pair.follower.log())), Fold(pair.leader.written));
}

// Between the end of the stream and the swap the follower's own compaction goes on.
TEST(PartialInstall, TheOwnFilesThatItNamesStay) {
  Pair pair;
  pair.Roll();
  pair.Roll();
  pair.Replicate();
  pair.Roll();
  const Manifest installed = pair.Install().value();
  ASSERT_TRUE(pair.follower.Compact());
  pair.follower.log().ReplacedSoFar()();
  pair.follower.Settle();
  pair.Adopt(installed);
  pair.ExpectEqual();
}

// The leader has dropped the first transaction with its marker; the follower still has its batches.
TEST(PartialInstall, TheFollowerKeepsItsOwnAbortedTransactions) {
  Manifest own{.end_offset = 100}, leader{.end_offset = 200};
  const AbortedTransaction dropped{1, 10, 20}, shared{2, 30, 40}, spanning{3, 90, 150};
  for (const auto& each : {dropped, shared}) own.aborted.Add(each);
  for (const auto& each : {shared, spanning}) leader.aborted.Add(each);
  EXPECT_EQ(StateBehind(own, leader).aborted.Overlapping(0, 200),
            (std::vector{dropped, shared, spanning}));
}

}  // namespace
}  // namespace kronika::wal::partial_install_test
