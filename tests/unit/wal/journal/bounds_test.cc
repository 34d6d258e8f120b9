// The journal's files and its bounds: filling, recycling, the reserve, rewriting forward, full
// disks.
#include <gtest/gtest.h>

#include <algorithm>

#include "journal_world.h"
#include "wal/journal/journal_files.h"
#include "wal/journal/recovery/scan.h"

namespace kronika::wal {
namespace {

constexpr std::size_t kPayload = 3000;

// Four files of 128 KiB, all there.
void OpenWhole(JournalWorld& world) {
  world.options().file_bytes = 128 << 10;
  world.options().first_file_bytes = 128 << 10;
  ASSERT_TRUE(world.Open());
  ASSERT_TRUE(world.RunUntil([&] { return world.journal().status().files == 4; }));
}

// Appends entries of group 1 as long as they are admitted; returns the last index.
std::uint64_t FillUp(JournalWorld& world, std::uint64_t first, std::uint64_t count_max = 1000) {
  std::uint64_t index = first;
  for (; index < first + count_max && world.journal().Admit(kPayload + 64); ++index) {
    EXPECT_TRUE(world.Append(MakeEntries(1, index, 1, 1, kPayload)));
  }
  return index - 1;
}

TEST(JournalFilesTest, NamesAreStrict) {
  EXPECT_EQ(JournalFileName(7, 65536), "00000007-65536.wal");
  const auto identity = ParseJournalFileName("00000007-65536.wal");
  ASSERT_TRUE(identity);
  EXPECT_EQ(identity->number, 7U);
  EXPECT_EQ(identity->bytes, 65536U);
  for (const char* name : {"7-65536.wal", "00000007-65537.wal", "00000007-65536.wa", "x-65536.wal",
                           "00000000-65536.wal", "00000007-.wal", "00000007-065536.wal"}) {
    EXPECT_FALSE(ParseJournalFileName(name)) << name;
  }
}

TEST(JournalBounds, WhatAnInterruptedFillingLeftIsRemoved) {
  JournalWorld world;
  world.disk().WriteAll("journal/fill-00000009.tmp", std::string(8192, '\0'));
  ASSERT_TRUE(world.Open());
  const auto names = world.disk().Names();
  EXPECT_EQ(std::ranges::find(names, "journal/fill-00000009.tmp"), names.end());
}

TEST(JournalBounds, AFileShorterThanItsNameIsDamageOfAllGroups) {
  JournalWorld world;
  ASSERT_TRUE(world.Open());
  ASSERT_TRUE(world.Append(MakeEntries(1, 1, 1)));
  const std::string name = world.JournalNames().front();
  world.Kill();
  std::string bytes = *world.disk().ReadAll(name);
  world.disk().WriteAll(name, std::string_view(bytes).substr(0, bytes.size() - kBlockBytes));
  ASSERT_TRUE(world.Open());
  EXPECT_TRUE(world.verdict().Concerns({1}));
  EXPECT_TRUE(world.verdict().Concerns({12345}));
  EXPECT_EQ(world.verdict().damages.front().file, name.substr(name.find('/') + 1));
}

TEST(JournalBounds, SmallFirstFilesAreReplacedWhenTheyAreRecycled) {
  JournalWorld world;
  ASSERT_TRUE(world.Open());
  ASSERT_TRUE(world.RunUntil([&] { return world.journal().status().files_free >= 4; }));
  std::uint64_t last = 0;
  for (int round = 0; round < 8; ++round) {
    last = FillUp(world, last + 1, 60);
    ASSERT_TRUE(world.Checkpoint({{1, last}}));
  }
  world.RunFor(std::chrono::seconds(1));
  EXPECT_EQ(world.journal().status().files, 4U);
  EXPECT_EQ(world.journal().status().bytes_total, 4 * world.options().file_bytes);
  EXPECT_GE(world.journal().status().files_recycled, 4U);
}

TEST(JournalBounds, FilesAreKeptUntilTheStoreIsDurable) {
  // Everything is released, the store is not durable yet.
  JournalWorld world;
  OpenWhole(world);
  std::uint64_t last = FillUp(world, 1);
  const JournalPosition start = world.journal().CheckpointStart();
  world.journal().ReleaseTo({1}, {last});
  EXPECT_EQ(world.journal().CheckpointPosition(start), start);
  last = FillUp(world, last + 1, 200);
  ASSERT_TRUE(world.Reopen()) << "the store still holds the first position";
  ASSERT_EQ(world.group(1).entries.size(), last);
}

// A checkpoint begins between two appends, and stores its position after `drop` was appended.
void CrashAfterCheckpointBeside(const JournalWrite& drop, bool durable) {
  JournalWorld world;
  OpenWhole(world);
  world.base().applied[{1}] = {0};
  ASSERT_TRUE(world.Append(MakeEntries(1, 1, 2)));
  const JournalPosition start = world.journal().CheckpointStart();
  ASSERT_TRUE(world.Append(MakeEntries(1, 3, 1)));
  world.journal().Append(drop, [](const Status&) {});
  if (durable) world.RunFor(std::chrono::seconds(1));
  world.base().mark = {.id = 1, .position = world.journal().CheckpointPosition(start)};
  EXPECT_EQ(world.base().mark.position == start, durable);
  ASSERT_TRUE(world.Reopen());
  EXPECT_TRUE(world.verdict().damages.empty());
  EXPECT_EQ(Line(world.group(1).entries), durable ? "" : "1@1 2@1 3@1");
}

// Found by mixed seed 528: the replay began among truncated entries, and reported a hole.
TEST(JournalBounds, ACheckpointKeepsEntriesUntilTheWriteThatDropsThemIsDurable) {
  for (const bool durable : {false, true}) {
    CrashAfterCheckpointBeside({.group = {1}, .truncate_from = Index{1}}, durable);
    CrashAfterCheckpointBeside({.group = {1}, .removed = true}, durable);
    for (const Index index : {Index{3}, Index{100}}) {
      CrashAfterCheckpointBeside(
          {.group = {1}, .installed = JournalInstalled{.index = index, .term = {1}}}, durable);
    }
  }
}

TEST(JournalBounds, ATruncationThatWaitsForRoomHoldsNoCheckpointBack) {
  JournalWorld world;
  OpenWhole(world);
  const std::uint64_t last = FillUp(world, 1);
  world.journal().Append(MakeEntries(1, last + 1, 90, 1, kPayload), [](const Status&) {});
  bool truncated = false;
  world.journal().Append({.group = {1}, .truncate_from = Index{1}},
                         [&](const Status&) { truncated = true; });
  world.RunFor(std::chrono::seconds(1));
  ASSERT_FALSE(truncated);
  ASSERT_TRUE(world.Checkpoint({}));
  EXPECT_TRUE(world.RunUntil([&] { return truncated; }));
}

TEST(JournalBounds, ATruncationThatWaitsHoldsCheckpointsBackWhileNoFileCanBeFreed) {
  JournalWorld world;
  world.disk().SetCapacity(200 << 10);
  ASSERT_TRUE(world.Open());
  ASSERT_TRUE(world.Append(MakeEntries(1, 1, 2)));
  const JournalPosition start = world.journal().CheckpointStart();
  world.journal().Append(MakeEntries(1, 3, 10, 1, 20'000), [](const Status&) {});
  bool truncated = false;
  world.journal().Append({.group = {1}, .truncate_from = Index{1}},
                         [&](const Status&) { truncated = true; });
  world.RunFor(std::chrono::seconds(1));
  ASSERT_FALSE(truncated);
  ASSERT_EQ(world.journal().status().files - world.journal().status().files_free, 1U);
  EXPECT_LT(world.journal().CheckpointPosition(start).sequence, start.sequence);
}

TEST(JournalBounds, TheReserveTakesVotesWhileEntriesWaitForACheckpoint) {
  JournalWorld world;
  OpenWhole(world);
  std::uint64_t last = FillUp(world, 1);
  EXPECT_EQ(world.journal().Admit(kPayload).error().code, ErrorCode::kBusy);
  // Taken although refused by Admit: it waits, and with it what its group writes behind it.
  int entries_done = 0;
  bool same_group_done = false;
  for (int i = 0; i < 60; ++i) {
    ++last;
    world.journal().Append(MakeEntries(1, last, 1, 1, kPayload),
                           [&](Status status) { entries_done += status ? 1 : 0; });
  }
  world.journal().Append(MakeVote(1, 5, 1),
                         [&](Status status) { same_group_done = status.has_value(); });
  ASSERT_TRUE(world.Append(MakeVote(2, 7, 1)));
  ASSERT_TRUE(world.Append(MakeEntries(0, 1, 1)));  // the metadata group
  world.RunFor(std::chrono::seconds(1));
  EXPECT_LT(entries_done, 60);
  EXPECT_FALSE(same_group_done);
  ASSERT_TRUE(world.Checkpoint({{1, last - 60}}));
  ASSERT_TRUE(world.RunUntil([&] { return entries_done == 60 && same_group_done; }));
  ASSERT_TRUE(world.Reopen());
  EXPECT_EQ(world.group(2).hard_state->term.value, 7U);
  EXPECT_EQ(world.group(1).hard_state->term.value, 5U);
  EXPECT_EQ(world.group(1).entries.back().index.value, last);
}

// Nobody begins a checkpoint while a removal waits, and without a checkpoint there is no room for
// the entries before it (seen in kronika-sim cluster, seeds 130 and 368).
TEST(JournalBounds, ARemovalWaitsForNothingOfItsGroup) {
  JournalWorld world;
  OpenWhole(world);
  std::uint64_t last = FillUp(world, 1);
  ASSERT_TRUE(world.Append(MakeEntries(2, 1, 1)));
  std::vector<std::string> done;
  for (std::uint64_t i = 1; i <= 60; ++i) {
    world.journal().Append(MakeEntries(1, last + i, 1, 1, kPayload), [](Status) {});
    world.journal().Append(MakeEntries(2, 1 + i, 1, 1, kPayload), [&done, i](Status status) {
      done.push_back((status ? "" : "failed ") + std::to_string(i));
    });
  }
  world.RunFor(std::chrono::seconds(1));
  const std::size_t written = done.size();
  ASSERT_LT(written, 60U);
  ASSERT_TRUE(world.Append({.group = {2}, .removed = true}));
  ASSERT_EQ(done.size(), 60U) << "what the removal makes void is done with it";
  for (std::size_t i = 0; i < done.size(); ++i) EXPECT_EQ(done[i], std::to_string(i + 1));
  ASSERT_TRUE(world.Append({.group = {2}, .created = JournalCreated{}})) << "and again";
  EXPECT_EQ(world.journal().Admit(1).error().code, ErrorCode::kBusy) << "others still wait";
  ASSERT_TRUE(world.Reopen());
  EXPECT_TRUE(world.group(2).created);
  EXPECT_TRUE(world.group(2).entries.empty());
  EXPECT_GE(world.group(1).entries.back().index.value, last);
}

TEST(JournalBounds, VotesToTheBrimStillLeaveRoomForACheckpoint) {
  JournalWorld world;
  OpenWhole(world);
  const std::uint64_t last = FillUp(world, 1);
  int acknowledged = 0;
  for (std::uint64_t term = 1; term <= 200; ++term) {
    world.journal().Append(MakeVote(2, term, 1),
                           [&](Status status) { acknowledged += status ? 1 : 0; });
    world.RunFor(std::chrono::milliseconds(2));
  }
  EXPECT_LT(acknowledged, 200);
  ASSERT_TRUE(world.Checkpoint({{1, last}}));
  EXPECT_TRUE(world.RunUntil([&] { return acknowledged == 200; }));
}

TEST(JournalBounds, UnappliedEntriesAreRewrittenForward) {
  // Two-replica topic with its other replica down: its entry must not stop the others (SAFETY B11).
  JournalWorld world;
  OpenWhole(world);
  ASSERT_TRUE(world.Append(MakeEntries(9, 1, 3)));
  std::uint64_t last = 0;
  for (int round = 0; round < 12; ++round) {
    last = FillUp(world, last + 1, 40);
    world.journal().ReleaseTo({1}, {last});
    if (world.journal().OldestIsPinned()) {
      ASSERT_TRUE(
          world.Await([&](Done<void> done) { world.journal().RewriteForward(std::move(done)); }));
    }
    ASSERT_TRUE(world.Checkpoint({{1, last}}));
  }
  EXPECT_GT(last * kPayload, 3 * world.journal().status().bytes_total / 2);
  const auto entries = world.Read(9, {.first = {1}, .last = {3}, .bytes_max = 1 << 20});
  ASSERT_TRUE(entries);
  EXPECT_EQ(Line(*entries), "1@1 2@1 3@1");
  ASSERT_TRUE(world.Reopen());
  EXPECT_EQ(Line(world.group(9).entries), "1@1 2@1 3@1");
  EXPECT_TRUE(world.verdict().damages.empty()) << world.verdict().Describe();
}

TEST(JournalBounds, RewritingIsRefusedWhenTooMuchIsNotApplied) {
  JournalWorld world;
  OpenWhole(world);
  FillUp(world, 1);
  ASSERT_TRUE(world.journal().OldestIsPinned());
  EXPECT_EQ(world.Await([&](Done<void> done) { world.journal().RewriteForward(std::move(done)); })
                .error()
                .code,
            ErrorCode::kBusy);
}

TEST(JournalBounds, OthersGoOnBesideAGroupThatKeepsAFullJournal) {
  JournalWorld world;
  OpenWhole(world);
  FillUp(world, 1);
  world.journal().MakeRoomBeside({GroupId{1}});
  world.RunFor(std::chrono::seconds(1));
  for (std::uint64_t index = 1; index <= 500; ++index) {
    for (int tries = 0; tries < 20 && !world.journal().Admit(kPayload + 64); ++tries) {
      IgnoreError(world.Await(std::bind_front(&Journal::RewriteForward, &world.journal())), "busy");
      ASSERT_TRUE(world.Checkpoint({{2, index - 1}}));
    }
    ASSERT_TRUE(world.journal().Admit(kPayload + 64)) << index;
    ASSERT_TRUE(world.Append(MakeEntries(2, index, 1, 1, kPayload)));
  }
}

TEST(JournalBounds, ACutWhileRewritingIsNotUndone) {
  JournalWorld world;
  OpenWhole(world);
  ASSERT_TRUE(world.Append(MakeEntries(9, 1, 5)));
  std::uint64_t last = FillUp(world, 1, 45);
  ASSERT_TRUE(world.journal().OldestIsPinned());
  world.journal().ReleaseTo({1}, {last});
  bool rewritten = false;
  world.journal().RewriteForward([&](Status status) { rewritten = status.has_value(); });
  JournalWrite cut = MakeEntries(9, 3, 1, 2);
  cut.truncate_from = Index{3};
  ASSERT_TRUE(world.Append(std::move(cut)));
  ASSERT_TRUE(world.RunUntil([&] { return rewritten; }));
  ASSERT_TRUE(world.Checkpoint({{1, last}}));
  ASSERT_TRUE(world.Reopen());
  EXPECT_EQ(Line(world.group(9).entries), "1@1 2@1 3@2");
}

TEST(JournalBounds, ADirectoryWithoutRoomForTheFirstFilesIsNamedSo) {
  JournalWorld world;
  world.disk().SetCapacity(64 << 10);
  const Status status = world.Open();
  ASSERT_FALSE(status);
  EXPECT_EQ(status.error().code, ErrorCode::kNoSpace);
}

TEST(JournalBounds, ADiskThatIsFullLaterKeepsTheJournalSmallUntilThereIsRoom) {
  JournalWorld world;
  world.disk().SetCapacity(200 << 10);
  ASSERT_TRUE(world.Open());
  world.RunFor(std::chrono::seconds(1));
  EXPECT_EQ(world.journal().status().files, 2U);
  ASSERT_TRUE(world.Append(MakeEntries(1, 1, 1)));
  world.disk().SetCapacity(1 << 30);
  EXPECT_TRUE(world.RunUntil([&] { return world.journal().status().files >= 5; }));
}

TEST(JournalBounds, TenOpensWithoutACheckpointStillFindAFile) {
  JournalWorld world;
  ASSERT_TRUE(world.Open());
  ASSERT_TRUE(world.Append(MakeEntries(1, 1, 2)));
  for (int i = 0; i < 10; ++i) ASSERT_TRUE(world.Reopen());
  EXPECT_EQ(Line(world.group(1).entries), "1@1 2@1");
  EXPECT_TRUE(world.journal().ShortOfFiles());
  ASSERT_TRUE(
      world.Await([&](Done<void> done) { world.journal().RewriteForward(std::move(done)); }));
  ASSERT_TRUE(world.Checkpoint({}));
  EXPECT_FALSE(world.journal().ShortOfFiles());
  ASSERT_TRUE(world.Reopen());
  EXPECT_EQ(Line(world.group(1).entries), "1@1 2@1");
}

bool Whole(JournalWorld& world) {
  return world.journal().status().bytes_total >= world.options().files * world.options().file_bytes;
}

// Each life begins a file. A process that is killed again and again before it wrote enough for a
// checkpoint added a file a life, without end.
TEST(JournalBounds, LivesThatEndEarlyDoNotPileUpFiles) {
  JournalWorld world;
  world.options().file_bytes = 2 << 20;  // all lives together write less than a sixteenth of them
  ASSERT_TRUE(world.Open());
  ASSERT_TRUE(world.RunUntil([&] { return Whole(world); }));
  ASSERT_TRUE(world.Append(MakeEntries(9, 1, 3)));  // its other replica is away: never applied
  std::uint64_t last = 0;
  int checkpoints = 0;
  for (int life = 0; life < 30; ++life) {
    ASSERT_TRUE(world.Append(MakeEntries(1, ++last, 1)));
    while (world.journal().WantsCheckpoint()) {
      ++checkpoints;
      world.journal().ReleaseTo({1}, {last});
      if (world.journal().OldestIsPinned()) {
        ASSERT_TRUE(
            world.Await([&](Done<void> done) { world.journal().RewriteForward(std::move(done)); }));
      }
      ASSERT_TRUE(world.Checkpoint({{1, last}}));
      ASSERT_LE(checkpoints, life + 1) << "once a life is enough";
    }
    // The one that is written, and two in reserve.
    ASSERT_LE(world.journal().status().files, world.options().files + 3U) << "in life " << life;
    ASSERT_TRUE(world.Reopen());
    ASSERT_EQ(Line(world.group(9).entries), "1@1 2@1 3@1");
  }
  EXPECT_GT(checkpoints, 0);
  EXPECT_LT(checkpoints, 20) << "a checkpoint serves several lives";
}

// A piece of a group commit that was cut off lies in a file that is used again, behind the little
// that was written to it before the next crash. It was taken for the file's oldest, which put all
// others before it: no checkpoint freed a file any more.
TEST(JournalBounds, WhatAFileHeldBeforeItWasTakenAgainDoesNotCount) {
  JournalWorld world;
  OpenWhole(world);
  std::uint64_t last = FillUp(world, 1, 10);
  ASSERT_TRUE(world.Append(MakeEntries(1, ++last, 4, 1, kPayload)));  // never acknowledged
  const auto scan = [&](const std::string& name) {
    return ScanFile({.name = name, .number = ParseJournalFileName(name.substr(8))->number},
                    AsBytes(*world.disk().ReadAll(name)));
  };
  std::string first;
  for (const std::string& name : world.JournalNames()) {
    if (!scan(name).commits.empty()) first = name;
  }
  world.Kill();
  std::string bytes = *world.disk().ReadAll(first);
  const auto torn = scan(first).commits.back().header;
  std::fill_n(bytes.begin() + std::ptrdiff_t{torn.block} * kBlockBytes, kBlockBytes, '\0');
  world.disk().WriteAll(first, bytes);
  ASSERT_TRUE(world.Open());
  ASSERT_EQ(world.group(1).entries.size(), --last);

  // The next group commit has its sequence, and the checkpoint's position.
  ASSERT_TRUE(world.Append(MakeEntries(9, 1, 1)));
  ASSERT_TRUE(world.Checkpoint({{1, last}}));
  ASSERT_EQ(world.base().mark.position.sequence, torn.sequence);
  const auto used_again = [&] {
    return scan(first).commits.front().header.sequence > torn.sequence;
  };
  const std::uint64_t into_the_next_file = last + 50;
  while (!used_again()) {
    if (last == into_the_next_file) {
      ASSERT_TRUE(world.Append(MakeEntries(8, 1, 1)));
    }
    ASSERT_TRUE(world.Append(MakeEntries(1, ++last, 1, 1, kPayload)));
    world.journal().ReleaseTo({1}, {last});
  }
  ASSERT_EQ(scan(first).footers.back().footer.sequence, torn.sequence);
  ASSERT_TRUE(world.Reopen());
  world.journal().ReleaseTo({9}, {1});
  world.journal().ReleaseTo({1}, {last});
  EXPECT_TRUE(
      world.journal().Frees(world.journal().CheckpointPosition(world.journal().CheckpointStart())));
}

TEST(JournalBounds, AnOverwrittenWriteNeverCountsForItsSuccessor) {
  // SAFETY A2: 1..3 of term 1 are on their way to the disk when term 2 overwrites them.
  JournalWorld world;
  ASSERT_TRUE(world.Open());
  bool old_done = false;
  bool new_done = false;
  world.journal().Append(MakeEntries(1, 1, 3, 1), [&](Status) { old_done = true; });
  ASSERT_TRUE(world.RunUntil([&] { return world.journal().status().write_since.has_value(); }));
  JournalWrite write = MakeEntries(1, 1, 3, 2);
  write.truncate_from = Index{1};
  world.journal().Append(std::move(write), [&](Status) { new_done = true; });
  ASSERT_TRUE(world.RunUntil([&] { return old_done; }));
  EXPECT_FALSE(new_done);
  const auto entries = world.Read(1, {.first = {1}, .last = {3}, .bytes_max = 1 << 20});
  EXPECT_TRUE(new_done) << "the read waited for the new ones";
  ASSERT_TRUE(entries);
  EXPECT_EQ(Line(*entries), "1@2 2@2 3@2");
}

TEST(JournalBounds, ARemovedAndRecreatedGroupKeepsItsNewEntries) {
  // Its old manifest says that everything up to 50 was applied: that was another life.
  JournalWorld world;
  ASSERT_TRUE(world.Open());
  ASSERT_TRUE(world.Append({.group = {1}, .removed = true, .created = JournalCreated{}}));
  ASSERT_TRUE(world.Append(MakeEntries(1, 1, 3, 9)));
  world.base().applied[{1}] = {50};
  ASSERT_TRUE(world.Reopen());
  EXPECT_EQ(Line(world.group(1).entries), "1@9 2@9 3@9");
  EXPECT_TRUE(world.group(1).entries[0].payload.text().starts_with("1:1:9:"));
}

}  // namespace
}  // namespace kronika::wal
