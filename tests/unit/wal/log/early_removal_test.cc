// Which deleted segments go before a manifest says so, and what a power cut leaves then.
#include "wal/log/early_removal.h"

#include "tests/unit/wal/log/log_world.h"
#include "wal/log/snapshot/staged_folder.h"

namespace kronika::wal::early_removal_test {
namespace {

using Bases = std::vector<std::int64_t>;

// Each batch is one offset and one segment. The stored manifest ends with segment 2.
struct EarlyWorld : LogWorld {
  explicit EarlyWorld(std::uint64_t seed = 1) : LogWorld(seed, SmallOptions()) {
    Grow(3);
    EXPECT_TRUE(Checkpoint());
    Restart();
    Grow(3);
  }
  void Grow(int segments) {
    for (int i = 0; i < segments; ++i) Append(1, 4000, 0);
    Settle();
  }
  Bases Logs() {
    Bases out;
    for (std::int64_t base = 0; base < log().end_offset(); ++base) {
      if (disk().ReadAll(kDirectory + "/" + SegmentFileName(base, SegmentFile::kLog)))
        out.push_back(base);
    }
    return out;
  }
  void BeginRemoval(std::int64_t start) {
    log().SetLogStart(start);
    log().RemoveDeletedEarly(INT64_MAX);
  }
  Bases LeftAfter(std::int64_t start) {
    BeginRemoval(start);
    Settle();
    return Logs();
  }
};

TEST(EarlyRemoval, FreesRoomWithoutAWriteAndSparesTheStoredManifestsLastSegment) {
  EarlyWorld world;
  const std::uint64_t used = world.disk().used_bytes();
  world.disk().SetCapacity(0);
  EXPECT_EQ(world.LeftAfter(4), (Bases{2, 4, 5}));
  EXPECT_LE(world.disk().used_bytes(), used - 12'000) << "also of the one that was not synced";
  EXPECT_EQ(world.log().RemoveDeletedEarly(INT64_MAX), 0U);
  world.ExpectSame(4);
}

TEST(EarlyRemoval, EitherManifestMayBeTheStoredOneUntilTheOwnerTells) {
  EarlyWorld world;
  Thunk stored = world.log().OnManifestStored();
  ASSERT_TRUE(world.Checkpoint());
  world.Grow(2);
  EXPECT_EQ(world.LeftAfter(7), (Bases{2, 5, 7}));
  stored();
  EXPECT_EQ(world.LeftAfter(7), (Bases{5, 7}));
}

TEST(EarlyRemoval, LeavesWhatASnapshotSends) {
  EarlyWorld world;
  auto stream = std::make_shared<LogCore::Stream>(LogCore::Stream{.next_offset = 1});
  CoreOf(world.log())->streams.push_back(stream);
  EXPECT_EQ(world.LeftAfter(4), (Bases{1, 2, 3, 4, 5}));
}

TEST(EarlyRemoval, LeavesWhatASnapshotContinues) {
  EarlyWorld world;
  world.log().SetLogStart(1);
  ASSERT_TRUE(world.Wait<Manifest>([&](Done<Manifest> done) {
    CoreOf(world.log())->Checkpoint({.applied = Index{6}}, LastSegment::kEnds, std::move(done));
  }));
  EXPECT_EQ(world.LeftAfter(4), (Bases{1, 2, 3, 4, 5}));
  world.Grow(1);
  EXPECT_EQ(world.LeftAfter(4), (Bases{2, 4, 5, 6}));
}

TEST(EarlyRemoval, ACloseWaitsForIt) {
  EarlyWorld world;
  ASSERT_TRUE(world.Checkpoint());
  world.Restart();
  world.BeginRemoval(5);
  ASSERT_TRUE(world.Close());
  EXPECT_EQ(world.Logs(), (Bases{5})) << "a late removal could hit a file of the next log";
}

TEST(EarlyRemoval, ACheckpointUnderWayEndsWell) {
  for (int steps = 0; steps < 60; ++steps) {
    SCOPED_TRACE(steps);
    EarlyWorld world;
    std::optional<Result<Manifest>> made;
    world.log().Checkpoint({.applied = Index{6}}, [&](Result<Manifest> out) { made = out; });
    for (int i = 0; i < steps && !made; ++i) world.scheduler().Step();
    // As the sync of a real file without a name does.
    world.disk().Inject({.call = DiskFault::Call::kSync, .path_part = "3.log"});
    ASSERT_EQ(world.LeftAfter(5), (Bases{2, 5}));
    ASSERT_TRUE(made && *made);
  }
}

TEST(EarlyRemoval, APowerCutAtAnyStepLosesOnlyDeletedRecords) {
  for (std::uint64_t steps = 0; steps < 60; ++steps) {
    SCOPED_TRACE(steps);
    EarlyWorld world(steps + 1);
    world.log().Checkpoint({.applied = Index{6}}, [&](const Result<Manifest>& made) {
      if (made && steps % 2 == 0) world.manifest() = *made;
    });
    world.BeginRemoval(4);
    for (std::uint64_t i = 0; i < steps; ++i) world.scheduler().Step();
    world.Crash();
    world.Grow(1);
    ASSERT_FALSE(world.log().failure());
    world.ExpectSame(4);
    world.log().SetLogStart(4);
    Thunk let_go = world.log().ReplacedSoFar();
    ASSERT_TRUE(world.Checkpoint());
    let_go();
    world.Settle();
    ASSERT_EQ(world.Logs(), (Bases{4, 5, 6}));
    ASSERT_TRUE(world.Verify());
  }
}

// One segment of three batches, each a little larger than a block. The stored manifest has two.
struct OneSegmentWorld : LogWorld {
  explicit OneSegmentWorld(std::uint64_t seed = 1) : LogWorld(seed, {.chunk_bytes_min = 1}) {
    Append(1, kBlockBytes, 0);
    Append(1, kBlockBytes, 0);
    EXPECT_TRUE(Checkpoint());
    Append(1, kBlockBytes, 0);
    Settle();
  }
  std::uint64_t Trim(std::int64_t start) {
    log().SetLogStart(start);
    return log().RemoveDeletedEarly(INT64_MAX);
  }
};

TEST(EarlyRemoval, PunchesAHoleInTheOnlySegmentOnceAllOfItIsDeleted) {
  OneSegmentWorld world;
  const std::uint64_t used = world.disk().used_bytes();
  world.disk().SetCapacity(0);
  EXPECT_EQ(world.Trim(2), 0U);
  EXPECT_EQ(world.Trim(3), 3 * kBlockBytes);
  world.Settle();
  EXPECT_EQ(used - world.disk().used_bytes(), 3 * kBlockBytes);
  EXPECT_EQ(world.Trim(3), 0U);
}

TEST(EarlyRemoval, PunchesTheActiveSegmentOnlyIfTheWriteUnderWayIsDeletedToo) {
  OneSegmentWorld world;
  world.Append(1, kBlockBytes, 0);
  ASSERT_TRUE(world.scheduler().RunUntilTrue(
      [&] { return CoreOf(world.log())->batches_being_written > 0; }, std::chrono::seconds(1)));
  world.Append(1, kBlockBytes, 0);
  EXPECT_EQ(world.Trim(3), 0U);
  EXPECT_EQ(world.log().bounds().first, 0);
  EXPECT_EQ(world.Trim(4), 3 * kBlockBytes);
  EXPECT_EQ(world.log().bounds().first, 3) << "a scrub does not read the hole";
  world.Settle();
  world.log().SettleCompacted();
  EXPECT_TRUE(world.Verify()) << "the segment with the hole has left the log";
  world.ExpectSame(4);
}

TEST(EarlyRemoval, ALogWithAHoleStartsAfterAPowerCutAtAnyStep) {
  for (std::uint64_t steps = 0; steps < 60; ++steps) {
    SCOPED_TRACE(steps);
    OneSegmentWorld world(steps + 1);
    world.log().Checkpoint({.applied = Index{3}}, [&](const Result<Manifest>& made) {
      if (made && steps % 2 == 0) world.manifest() = *made;
    });
    ASSERT_GT(world.Trim(3), 0U);
    world.Append(1, 100, 0);
    for (std::uint64_t i = 0; i < steps; ++i) world.scheduler().Step();
    world.Crash();
    const bool replays_trim = steps % 3 != 0;
    if (replays_trim) world.log().SetLogStart(3);
    ASSERT_TRUE(world.Checkpoint());
    world.ExpectSame(3);
  }
}

TEST(EarlyRemoval, AnAbandonedInstallLosesItsFilesOnlyIfItsWriteWaitsForRoom) {
  for (const bool is_full : {false, true}) {
    LogWorld world;
    world.disk().WriteAll("staged/0.log", "records");
    world.disk().SetCapacity(is_full ? 0 : 1 << 30);
    auto opened = world.Wait<std::unique_ptr<File>>(
        [&](auto done) { world.files().Open("staged/0.log", {}, std::move(done)); });
    std::shared_ptr<File> writer = std::move(opened.value());
    const auto users = std::make_shared<StagingUsers>(StagingUsers{writer});
    const auto next = std::make_shared<StagedFolder>(
        world.environment(), LogOptions{}, StagedFolder::Place{GroupId{7}, "staged", users});
    bool examined = false;
    next->Examine([&](const auto&) { examined = true; });
    world.scheduler().RunFor(std::chrono::seconds(3));
    EXPECT_EQ(world.disk().Names().empty(), is_full);
    EXPECT_EQ(world.disk().used_bytes() == 0, is_full);
    EXPECT_FALSE(examined);
    writer.reset();
    world.Settle();
    EXPECT_TRUE(examined);
  }
}

TEST(EarlyRemoval, ALogWithoutSegmentsFreesNothing) {
  LogWorld world;
  EXPECT_EQ(world.log().RemoveDeletedEarly(INT64_MAX), 0U);
}

TEST(EarlyRemoval, AScrubSkipsRemovedSegmentsThatACheckpointStillLists) {
  EarlyWorld world;
  world.log().Checkpoint({.applied = Index{6}}, [](const Result<Manifest>&) {});
  world.BeginRemoval(2);
  EXPECT_EQ(world.log().bounds().first, 2);
  world.Settle();
}

}  // namespace
}  // namespace kronika::wal::early_removal_test
