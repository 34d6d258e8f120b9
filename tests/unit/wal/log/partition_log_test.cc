// The partition log on a simulated disk: append, write-behind, rolls, reads, times, checkpoints,
// damage.
#include "wal/log/partition_log.h"

#include <gtest/gtest.h>

#include <algorithm>

#include "log_world.h"
#include "wal/log/segment/directory.h"
#include "wal/log/segment/names.h"

namespace kronika::wal {
namespace {

std::size_t CountFiles(const LogWorld& world, std::string_view ending) {
  const auto names = const_cast<LogWorld&>(world).disk().Names();
  return static_cast<std::size_t>(
      std::ranges::count_if(names, [&](const auto& n) { return n.ends_with(ending); }));
}

TEST(PartitionLog, AnEmptyPartitionHasNoFile) {
  LogWorld world;
  ASSERT_TRUE(world.Checkpoint());
  EXPECT_TRUE(world.disk().Names().empty());
  EXPECT_EQ(world.Read(0)->batches.size(), 0U);
  EXPECT_EQ(*world.FindLargest(), OffsetAndTimestamp{});
  EXPECT_TRUE(world.Verify());
  EXPECT_TRUE(world.Close());
}

TEST(PartitionLog, SmallAmountsWaitInMemory) {
  LogWorld world(1, SmallOptions());
  world.Append(3, 50, 1000);
  world.Settle();
  EXPECT_TRUE(world.disk().Names().empty());
  world.ExpectSame();
  world.scheduler().RunFor(std::chrono::minutes(11));
  world.log().WriteAged();
  world.Settle();
  EXPECT_EQ(world.log().written_offset(), 3);
}

TEST(PartitionLog, ReadsBackOverManySegmentsAndAfterARestart) {
  LogWorld world(2, SmallOptions());
  for (int i = 0; i < 200; ++i) world.Append(1 + i % 5, 40 + static_cast<std::size_t>(i), 1000 + i);
  world.Settle();
  EXPECT_GT(CountFiles(world, ".log"), 5U);
  world.ExpectSame();
  ASSERT_TRUE(world.Checkpoint());
  EXPECT_EQ(world.log().written_offset(), world.log().end_offset());
  world.ExpectSame();
  EXPECT_TRUE(world.Verify());
  world.Restart();
  EXPECT_EQ(world.log().written_offset(), world.log().end_offset()) << "the manifest has all";
  world.ExpectSame();
  for (int i = 0; i < 50; ++i) world.Append(2, 70, 5000 + i);
  ASSERT_TRUE(world.Checkpoint());
  world.ExpectSame();
  EXPECT_TRUE(world.Verify());
  EXPECT_FALSE(world.Read(world.log().end_offset() + 1));
}

TEST(PartitionLog, ABatchAtAnotherOffsetIsRefused) {
  LogWorld world;
  world.Append(2, 10, 1);
  RecordBuilder builder({.base_offset = 5});
  builder.Add({.value = "x"});
  const auto status = world.log().Append(builder.Build(), Index{9}, 0);
  ASSERT_FALSE(status);
  EXPECT_EQ(status.error().code, ErrorCode::kCorruption);
}

TEST(PartitionLog, WhereDescriptorsRunShortFilesAreSyncedAndClosedAtOnce) {
  constexpr std::size_t kHeldMax = 6;
  LogWorld world(1, SmallOptions());
  OpenFiles few(world.loop(), world.files(), 100, kHeldMax);
  LogEnvironment environment = world.environment();
  std::vector<std::unique_ptr<PartitionLog>> logs;
  for (std::uint32_t i = 0; i < 30; ++i) {
    Manifest manifest;
    manifest.group = GroupId{100 + i};
    manifest.directory = "crowd-" + std::to_string(i);
    logs.push_back(std::make_unique<PartitionLog>(
        LogEnvironment{environment.loop, environment.files, few, environment.tail_cache},
        SmallOptions(), manifest));
    RecordBuilder builder({.base_offset = 0, .leader_epoch = 1});
    builder.Add({.timestamp = 1, .value = std::string(SmallOptions().chunk_bytes_min, 'x')});
    ASSERT_TRUE(logs.back()->Append(builder.Build(), Index{1}, 1));
    logs.back()->SetDurable(Index{1});
    world.Settle();
    EXPECT_EQ(logs.back()->written_offset(), 1);
    EXPECT_LE(few.open_count(), kHeldMax + 1);
  }
  for (auto& log : logs)
    EXPECT_TRUE(world.Wait<void>([&](auto done) { log->Close(std::move(done)); }));
}

TEST(OpenFiles, ClosesTheLeastRecentlyUsedFileThatNobodyHolds) {
  LogWorld world(1, SmallOptions());
  OpenFiles files(world.loop(), world.files(), 3);
  using Shared = std::shared_ptr<File>;
  const auto create = [&](const std::string& name) {
    return world.Wait<Shared>([&](auto done) { files.Create(name, std::move(done)); }).value();
  };
  const Shared held = create("held");
  const std::weak_ptr<File> used = create("used");
  const std::weak_ptr<File> unused = create("unused");
  ASSERT_TRUE(world.Wait<Shared>([&](auto done) { files.Get("used", std::move(done)); }));
  create("new");
  EXPECT_EQ(held.use_count(), 2);
  EXPECT_FALSE(used.expired());
  EXPECT_TRUE(unused.expired());
}

// SAFETY A6.
TEST(PartitionLog, SegmentsReceiveOnlyWhatTheJournalHas) {
  LogWorld world(3, SmallOptions());
  for (int i = 0; i < 40; ++i) world.Append(1, 200, i, i < 20);
  world.Settle();
  EXPECT_EQ(world.log().written_offset(), 20);
  world.ExpectSame();
  EXPECT_EQ(world.Checkpoint().error().code, ErrorCode::kUnavailable);
  world.log().SetDurable(Index{40});
  world.Settle();
  EXPECT_GT(world.log().written_offset(), 30);
  EXPECT_TRUE(world.Checkpoint());
}

TEST(PartitionLog, RollsByTimeOfAppend) {
  LogWorld world(4, {.segment_ms = 1000});
  world.Append(1, 10, 0);
  ASSERT_TRUE(world.Checkpoint());
  world.Append(1, 10, 1000);
  ASSERT_TRUE(world.Checkpoint());
  EXPECT_EQ(world.manifest().segments.size(), 1U);
  world.Append(1, 10, 1001);
  ASSERT_TRUE(world.Checkpoint());
  EXPECT_EQ(world.manifest().segments.size(), 2U);
}

TEST(PartitionLog, FindsRecordsByTime) {
  LogWorld world(5, SmallOptions());
  for (int i = 0; i < 100; ++i) world.Append(5, 40, 1000 + 10 * i);
  world.Append(1, 10, 1500);
  for (int pass = 0; pass < 2; ++pass) {
    EXPECT_EQ(*world.Find(0), (OffsetAndTimestamp{0, 1000}));
    EXPECT_EQ(*world.Find(1003), (OffsetAndTimestamp{3, 1003}));
    EXPECT_EQ(*world.Find(1005), (OffsetAndTimestamp{5, 1010}));
    EXPECT_EQ(*world.Find(1994), (OffsetAndTimestamp{499, 1994}));
    EXPECT_EQ(*world.Find(1995), std::nullopt);
    EXPECT_EQ(*world.FindLargest(), (OffsetAndTimestamp{499, 1994}));
    ASSERT_TRUE(world.Checkpoint());
    world.Restart();
  }
  world.log().SetLogStart(7);
  EXPECT_EQ(*world.Find(0), (OffsetAndTimestamp{7, 1012}));
  EXPECT_EQ(world.Read(6).error().code, ErrorCode::kInvalidArgument);
  world.log().SetLogStart(500);
  EXPECT_EQ(*world.FindLargest(), (OffsetAndTimestamp{500, 1500}))
      << "larger ones lie below the log start";
}

TEST(PartitionLog, ACheckpointOfHundredsOfNewSegmentsOutlastsAPowerCut) {
  LogWorld world(6, SmallOptions());
  for (int i = 0; i < 600; ++i) world.Append(1, world.options().segment_bytes, i);
  ASSERT_TRUE(world.Checkpoint());
  ASSERT_EQ(world.manifest().segments.size(), 600U);
  world.Crash({.keep_block = 0});
  EXPECT_TRUE(world.Verify());
}

// SAFETY A9: also the bytes of a batch's leader epoch, which lie outside of Kafka's own CRC.
TEST(PartitionLog, EveryFlippedByteIsFound) {
  LogWorld world(6, SmallOptions());
  for (int i = 0; i < 12; ++i) world.Append(1, 100, i);
  ASSERT_TRUE(world.Checkpoint());
  const std::string path = kDirectory + "/" + SegmentFileName(0, SegmentFile::kLog);
  const std::size_t size = world.disk().ReadAll(path)->size();
  for (std::size_t at = 0; at < size; at += 3) {
    ASSERT_TRUE(world.disk().Corrupt(path, at));
    world.Restart();
    const auto status = world.Verify();
    ASSERT_FALSE(status) << at;
    EXPECT_EQ(status.error().code, ErrorCode::kCorruption);
    ASSERT_TRUE(world.disk().Corrupt(path, at));
  }
  world.Restart();
  EXPECT_TRUE(world.Verify());
}

TEST(PartitionLog, AShorterSegmentOrSumFileIsCorruption) {
  for (auto file : {SegmentFile::kLog, SegmentFile::kSums}) {
    LogWorld world(7, SmallOptions());
    for (int i = 0; i < 12; ++i) world.Append(1, 100, i);
    ASSERT_TRUE(world.Checkpoint());
    const std::string path = kDirectory + "/" + SegmentFileName(0, file);
    const std::string bytes = *world.disk().ReadAll(path);
    world.disk().WriteAll(path, bytes.substr(0, bytes.size() - 1));
    world.Restart();
    EXPECT_EQ(world.Verify().error().code, ErrorCode::kCorruption);
    world.Append(1, 100, 50);
    EXPECT_EQ(world.Checkpoint().error().code, ErrorCode::kCorruption)
        << "nothing is written behind it";
  }
}

// SAFETY A9: what no manifest names is cut or removed before the first write, and never read.
TEST(PartitionLog, WhatTheManifestDoesNotNameIsGone) {
  LogWorld world(8, SmallOptions());
  for (int i = 0; i < 10; ++i) world.Append(1, 100, i);
  ASSERT_TRUE(world.Checkpoint());
  const std::string path = kDirectory + "/" + SegmentFileName(0, SegmentFile::kLog);
  RecordBuilder builder({.base_offset = 10});
  builder.Add({.value = "a batch with a right checksum and the right offset, of a deleted topic"});
  const Slice stale = builder.Build();
  world.disk().WriteAll(
      path, *world.disk().ReadAll(path) + std::string(stale.text()) + std::string(9000, 'x'));
  world.disk().WriteAll(kDirectory + "/" + SegmentFileName(10, SegmentFile::kLog), stale.text());
  world.disk().WriteAll(kDirectory + "/" + SegmentFileName(77, SegmentFile::kLog), "left over");
  world.Restart();
  EXPECT_EQ(world.log().end_offset(), 10);
  for (int i = 10; i < 100; ++i) world.Append(1, 100, i);
  ASSERT_TRUE(world.Checkpoint()) << world.log().failure()->Describe();
  world.ExpectSame();
  EXPECT_TRUE(world.Verify());
  EXPECT_FALSE(world.disk().ReadAll(kDirectory + "/" + SegmentFileName(77, SegmentFile::kLog)));
  for (const auto& segment : world.manifest().segments) {
    const std::string name =
        kDirectory + "/" + SegmentFileName(segment.base_offset, SegmentFile::kLog);
    EXPECT_EQ(world.disk().ReadAll(name)->size(), segment.bytes) << name;
  }
}

// Decision 0009: the next life cuts the segments to their manifest; the journal has the rest.
TEST(PartitionLog, AfterAFailedWriteTheNextLifeWritesTheRangeAgain) {
  for (auto call : {DiskFault::Call::kWrite, DiskFault::Call::kSync, DiskFault::Call::kName,
                    DiskFault::Call::kSyncDir}) {
    LogWorld world(9, SmallOptions());
    for (int i = 0; i < 20; ++i) world.Append(1, 100, i);
    if (call != DiskFault::Call::kSyncDir) {
      ASSERT_TRUE(world.Checkpoint());
    }
    world.disk().Inject(
        {.call = call, .path_part = call == DiskFault::Call::kSyncDir ? "" : ".log"});
    for (int i = 20; i < 90; ++i) world.Append(1, 100, i);
    EXPECT_FALSE(world.Checkpoint());
    ASSERT_TRUE(world.log().failure());
    world.Append(1, 100, 90);
    world.ExpectSame(world.log().written_offset());
    world.disk().ClearFaults();
    world.Restart();
    ASSERT_TRUE(world.Checkpoint()) << world.log().failure()->Describe();
    world.ExpectSame();
    EXPECT_TRUE(world.Verify());
  }
}

TEST(PartitionLog, DescriptorsAreBounded) {
  LogWorld world(10, SmallOptions());
  for (int i = 0; i < 600; ++i) world.Append(1, 200, i);
  ASSERT_TRUE(world.Checkpoint());
  world.ExpectSame();
  world.ExpectSame();
  EXPECT_LE(world.open_files().open_count(), 8U);
}

TEST(PartitionLog, ClosingWhileBusyEndsEveryOperation) {
  LogWorld world(11, SmallOptions());
  for (int i = 0; i < 100; ++i) world.Append(1, 200, i);
  int answers = 0;
  world.log().Checkpoint({.applied = Index{100}}, [&](Result<Manifest>) { ++answers; });
  world.log().WhenPendingBelow(0, [&](Status) { ++answers; });
  EXPECT_TRUE(world.Close());
  world.Settle();
  EXPECT_EQ(answers, 2);
}

TEST(PartitionLog, ADestroyedLogEndsEveryOperationItsCloseIncluded) {
  LogWorld world(13, SmallOptions());
  for (int i = 0; i < 100; ++i) world.Append(1, 200, i);
  int ended = 0;
  const auto end = [&](const auto& result) {
    ended += !result && result.error().code == ErrorCode::kShutdown ? 1 : 0;
  };
  world.log().Checkpoint({.applied = Index{100}}, [&](Result<Manifest> made) { end(made); });
  world.log().WhenPendingBelow(0, [&](Status status) { end(status); });
  world.log().Close([&](Status status) { end(status); });
  world.scheduler().RunFor(std::chrono::microseconds(50));
  world.DestroyLog();
  world.Settle();
  EXPECT_EQ(ended, 3);
}

// 40 offsets in segments of 1 MiB, all in a manifest.
class LogStartTest : public testing::Test {
 protected:
  LogStartTest() {
    for (int i = 0; i < 40; ++i) world_.Append(1, 100'000, i);
    EXPECT_TRUE(world_.Checkpoint());
  }
  std::ptrdiff_t Files() {
    return std::ranges::count_if(world_.disk().Names(),
                                 [](const std::string& name) { return name.ends_with(".log"); });
  }
  // As the owner does when a manifest is in the store.
  void MakeDurable() {
    Thunk let_go = world_.log().ReplacedSoFar();
    ASSERT_TRUE(world_.Checkpoint());
    let_go();
    world_.Settle();
  }

  LogWorld world_{3, {.segment_bytes = 1 << 20}};
};

TEST_F(LogStartTest, SegmentsBelowItGoOnceAManifestIsDurableWithoutThem) {
  const auto before = Files();
  ASSERT_GE(before, 4);
  world_.log().SetLogStart(25);
  world_.Settle();
  EXPECT_EQ(Files(), before) << "the last manifest names them";
  EXPECT_FALSE(world_.Read(24)) << "gone for readers at once";
  EXPECT_TRUE(world_.log().awaits_durable());
  MakeDurable();
  EXPECT_LT(Files(), before);
  EXPECT_FALSE(world_.log().compacting()) << "nothing waits";
  world_.Restart();
  EXPECT_EQ(world_.log().log_start_offset(), 25);
  EXPECT_FALSE(world_.Read(24));
  world_.ExpectSame(25);
  EXPECT_TRUE(world_.Verify());
}

// The store takes a moment to make a manifest durable, and the log's start may move meanwhile.
TEST_F(LogStartTest, AManifestLetsNothingGoThatItStillNames) {
  world_.log().SetLogStart(15);
  Thunk let_go = world_.log().ReplacedSoFar();
  ASSERT_TRUE(world_.Checkpoint());
  const auto before = Files();
  world_.log().SetLogStart(35);
  let_go();
  world_.Settle();
  EXPECT_LT(Files(), before);
  EXPECT_TRUE(world_.log().awaits_durable());
  world_.Crash();
  world_.ExpectSame(15);
  EXPECT_TRUE(world_.Verify());
}

TEST_F(LogStartTest, ALogThatIsDeletedToItsEndHasNoSegmentAndGoesOn) {
  const std::int64_t end = world_.log().end_offset();
  world_.log().SetLogStart(end);
  MakeDurable();
  EXPECT_EQ(Files(), 0);
  EXPECT_EQ(world_.log().bytes(), 0U);
  EXPECT_EQ(world_.Read(end)->next_offset, end);
  world_.Crash();
  EXPECT_EQ(world_.log().log_start_offset(), end);
  world_.Append(1, 100, 50);
  world_.ExpectSame(end);
  ASSERT_TRUE(world_.Checkpoint());
  world_.Restart();
  world_.ExpectSame(end);
}

// What is appended at once goes into a segment of its own, so that the one before can go.
TEST_F(LogStartTest, TheLastSegmentGoesBesideWhatComesBehindIt) {
  const std::int64_t end = world_.log().end_offset();
  world_.Append(1, 100, 50, false);
  world_.log().SetLogStart(end);
  world_.log().SetDurable(Index{world_.journal().size()});
  MakeDurable();
  EXPECT_EQ(Files(), 2);
  world_.log().SettleCompacted();
  MakeDurable();
  EXPECT_EQ(Files(), 1);
  EXPECT_LT(world_.log().bytes(), 1000U);
  world_.Crash();
  world_.ExpectSame(end);
}

TEST_F(LogStartTest, RetentionSeesWhatIsNotInSegmentsYet) {
  const std::int64_t end = world_.log().end_offset();
  EXPECT_EQ(world_.log().PlanExpiry({.ms = 1000}, 5000).before, end);
  world_.Append(1, 100, 4500, false);
  EXPECT_LT(world_.log().PlanExpiry({.ms = 1000}, 5000).before, end);
  EXPECT_EQ(world_.log().PlanExpiry({.ms = 1000}, 6000).before, end + 1);
  EXPECT_EQ(world_.log().PlanExpiry({}, 1LL << 60).before, 0);
}

// Whoever owns the log has seen no entry in this life.
TEST_F(LogStartTest, TheTimeOfTheLastAppendOutlivesRestarts) {
  world_.Restart();
  MakeDurable();
  EXPECT_EQ(world_.manifest().append_time_ms, 39);
}

TEST_F(LogStartTest, AReaderThatIsUnderWaySkipsNothing) {
  world_.Restart();  // nothing is in memory
  std::optional<Result<BatchRange>> read;
  world_.log().Read(2, {.bytes_max = 3 << 20},
                    [&](Result<BatchRange> found) { read = std::move(found); });
  world_.log().SetLogStart(35);
  world_.Settle();
  ASSERT_TRUE(read);
  if (*read && !(*read)->batches.empty()) {
    EXPECT_EQ(ParseBatchHeader((*read)->batches.front().bytes())->base_offset, 2);
  }
}

TEST(Directories, ADeletedNameIsFreeAtOnceAndItsBytesGoBehind) {
  LogWorld world(12, SmallOptions());
  for (int i = 0; i < 50; ++i) world.Append(1, 100, i);
  ASSERT_TRUE(world.Checkpoint());
  ASSERT_TRUE(world.Close());
  ASSERT_TRUE(world.Wait<void>(
      [&](auto done) { RetireDirectory(world.files(), kDirectory, GroupId{7}, std::move(done)); }));
  for (const auto& name : world.disk().Names())
    EXPECT_TRUE(name.starts_with("topic-0.7-delete/")) << name;
  world.Settle();
  EXPECT_TRUE(world.disk().Names().empty());
}

TEST(Directories, WhatACrashLeftOfRemovalsGoesAtTheNextStart) {
  LogWorld world(12, SmallOptions());
  for (const char* name : {"a-0.7-delete/x", "a-0.8-install/x", "a-0.9-install/x", "a-0/x",
                           "delete-0/x", "a.b-install-0/x"}) {
    world.disk().WriteAll(name, "bytes");
  }
  const auto stay = world.Wait<std::set<std::string>>([&](auto done) {
    // Group 9 is here, and may be staging an install.
    RemoveLeftovers(world.files(), {.is_stale = [](GroupId group) { return group.value != 9; }},
                    std::move(done));
  });
  ASSERT_TRUE(stay);
  EXPECT_EQ(*stay, (std::set<std::string>{"a-0", "a-0.9-install", "a.b-install-0", "delete-0"}));
  EXPECT_EQ(world.disk().Names(), (std::vector<std::string>{"a-0/x", "a-0.9-install/x",
                                                            "a.b-install-0/x", "delete-0/x"}));
}

TEST(Directories, AFurtherShardLeavesDeletedFoldersToTheMainOne) {
  LogWorld world(12, SmallOptions());
  for (const char* name : {"a-0.7-delete/x", "a-0.8-install/x"})
    world.disk().WriteAll(name, "bytes");
  const Leftovers chosen{.is_stale = [](GroupId) { return true; }, .includes_deleted = false};
  const auto stay = world.Wait<std::set<std::string>>(
      [&](auto done) { RemoveLeftovers(world.files(), chosen, std::move(done)); });
  ASSERT_TRUE(stay);
  EXPECT_EQ(world.disk().Names(), std::vector<std::string>{"a-0.7-delete/x"});
}

}  // namespace
}  // namespace kronika::wal
