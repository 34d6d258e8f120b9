// Entries whose payloads lie in segments (SAFETY A19).
#include <gtest/gtest.h>

#include <deque>

#include "base/crc32c.h"
#include "journal_world.h"

namespace kronika::wal::references_test {
namespace {

constexpr std::uint32_t kBytes = 5000;
constexpr Duration kMoment = std::chrono::milliseconds(50);

// Two entries make a run. The test plays the segments: group n's is the file "segment-n".
class References : public testing::Test {
 protected:
  void SetUp() override {
    world_.options().first_file_bytes = world_.options().file_bytes;
    world_.options().run_bytes_min = std::size_t{2} * kBytes;
    ASSERT_TRUE(world_.Open());
    world_.RunFor(kMoment);
    world_.journal().SetPayloadSink([this](const PayloadRun& run, Done<RunReferences> done) {
      runs_.emplace_back(run, std::move(done));
      return true;
    });
  }
  void Append(JournalWrite write) {
    world_.journal().Append(std::move(write), [this](const Status& status) {
      if (status) ++durable_;
    });
    world_.RunFor(kMoment);
  }
  static JournalWrite Entries(std::uint32_t group, std::uint64_t first, std::size_t count = 2) {
    return MakeEntries(group, first, count, 1, kBytes);
  }
  void WriteOldestRun(Duration then = kMoment) {
    ASSERT_FALSE(runs_.empty());
    auto [run, done] = std::move(runs_.front());
    runs_.pop_front();
    const std::string path = "segment-" + std::to_string(run.group.value);
    std::string content;
    RunReferences references;
    for (const JournalEntry& entry : Entries(run.group.value, 1, run.last.value).entries) {
      references[entry.index] = {path, static_cast<std::uint32_t>(content.size()), kBytes,
                                 crc32c::Value(entry.payload.bytes())};
      content += entry.payload.text();
    }
    world_.disk().WriteAll(path, content);
    done(std::move(references));
    world_.RunFor(then);
  }
  static void ExpectPayloads(const std::vector<JournalEntry>& found, std::size_t count) {
    ASSERT_EQ(found.size(), count);
    const auto expected = Entries(1, 1, count).entries;
    for (std::size_t i = 0; i < count; ++i)
      EXPECT_TRUE(found[i].payload.text() == expected[i].payload.text()) << "entry " << i + 1;
  }

  JournalWorld world_;
  std::deque<std::pair<PayloadRun, Done<RunReferences>>> runs_;
  int durable_ = 0;
};

TEST_F(References, ARunIsRecordedAfterItsSegmentAndReadFromThere) {
  Append(Entries(1, 1, 1));
  EXPECT_TRUE(runs_.empty());
  Append(Entries(1, 2, 6));
  Append(Entries(2, 1, 1));
  EXPECT_EQ(durable_, 2) << "all but the run";
  const std::uint64_t before = world_.journal().status().bytes_written;
  WriteOldestRun();
  EXPECT_EQ(durable_, 3);
  EXPECT_LE(world_.journal().status().bytes_written - before, 2 * kBlockBytes);
  EXPECT_EQ(world_.journal().status().bytes_referenced, 6 * kBytes);
  ExpectPayloads(world_.Read(1, {{1}, {7}, 1 << 20}).value(), 7);
  ExpectPayloads(world_.Read(1, {{1}, {7}, 16'000}).value(), 3);
  ASSERT_TRUE(world_.Reopen());
  ExpectPayloads(world_.group(1).entries, 7);
  EXPECT_GT(world_.journal().status().bytes_unreleased, 8 * kBytes);
}

TEST_F(References, ThoseOfABacklogAreCheckedAtTheOpen) {
  Append(Entries(1, 1, 1));
  Append(Entries(1, 2, 4));
  WriteOldestRun();
  JournalWrite last = Entries(1, 6, 1);
  last.hard_state = JournalHardState{.term = {1}, .commit = {5}};
  Append(std::move(last));
  world_.options().replay_memory_bytes = 1;
  world_.base().backlog_types = {.deferred = {2}, .batch = 2};
  ASSERT_TRUE(world_.Reopen());
  const RecoveredBacklog backlog = world_.group(1).backlog.value();
  EXPECT_EQ(backlog.last_reference.index, Index{5});
  EXPECT_EQ(backlog.written_ahead_bytes, 5 * kBytes);
  EXPECT_FALSE(world_.verdict().Concerns({1}));

  world_.Crash();
  std::string segment = world_.disk().ReadAll("segment-1").value();
  segment[2 * kBytes + 100] ^= 1;
  world_.disk().WriteAll("segment-1", segment);
  ASSERT_TRUE(world_.Open(world_.base()));
  ASSERT_EQ(world_.verdict().damages.size(), 1U);
  EXPECT_TRUE(world_.verdict().damages[0].in_segment);
  EXPECT_FALSE(world_.group(1).backlog);
}

TEST_F(References, RunsGrowWhileTheyWaitForOthers) {
  for (std::uint32_t group = 1; group <= 5; ++group) Append(Entries(group, 1));
  ASSERT_EQ(runs_.size(), 4U);
  Append(Entries(5, 3));
  WriteOldestRun();
  EXPECT_EQ(runs_.back().first.bytes, 4 * kBytes);
}

TEST_F(References, ARunWaitsThreeSecondsForOthersAtMost) {
  constexpr int kGroups = 24;
  for (std::uint32_t group = 1; group <= kGroups; ++group)
    world_.journal().Append(Entries(group, 1), [this](const Status&) { ++durable_; });
  world_.journal().Append(Entries(kGroups, 3), [this](const Status&) { ++durable_; });
  for (int run = 0; run < 16; ++run) {
    world_.RunFor(3 * kMoment);
    WriteOldestRun();
  }
  EXPECT_EQ(durable_ + std::ssize(runs_), kGroups + 1) << "none waits any more";
  EXPECT_EQ(world_.journal().status().run_timeouts, 0U);
}

class SmallRuns : public References {
 protected:
  void SetUp() override {
    world_.options().forced_run_mode_period = std::chrono::hours(1);
    References::SetUp();
    for (std::uint32_t group = 1; group <= 18; ++group)
      world_.journal().Append(Entries(group, 1, 1), [this](const Status&) { ++durable_; });
    world_.RunFor(kTurn);
    Append(Entries(18, 2, 1));
    ASSERT_EQ(runs_.size(), 16U);
    for (int run = 0; run < 15; ++run) WriteOldestRun(kTurn);
    ASSERT_EQ(durable_, 0);
    ASSERT_EQ(runs_.size(), 1U);
  }
  static constexpr Duration kTurn = std::chrono::milliseconds(1);
};

TEST_F(SmallRuns, AWaveEndsTogetherAndTheNextHasGrown) {
  WriteOldestRun();
  EXPECT_EQ(durable_, 16);
  ASSERT_EQ(runs_.size(), 2U);
  EXPECT_TRUE(runs_.front().first.small);
  EXPECT_EQ(runs_.back().first.bytes, 2 * kBytes);
}

TEST_F(SmallRuns, AWaveGoesOnWithoutALateRun) {
  world_.RunFor(5 * kMoment);
  EXPECT_EQ(durable_, 15);
  for (int run = 0; run < 3; ++run) WriteOldestRun();
  EXPECT_EQ(world_.journal().status().bytes_referenced, 19 * kBytes);
}

TEST_F(References, AVoteWaitsForNoSegment) {
  Append(Entries(1, 1));
  Append(MakeVote(1, 2, 3));
  EXPECT_EQ(durable_, 2);
  WriteOldestRun();
  EXPECT_EQ(world_.journal().status().bytes_referenced, 0U);
}

TEST_F(References, TheJournalTakesWhatASegmentFailsOrHangsOn) {
  Append(Entries(1, 1));
  runs_.front().second(Fail(ErrorCode::kIo, "the disk"));
  Append(Entries(1, 3));
  EXPECT_EQ(durable_, 1);
  world_.RunFor(world_.options().run_timeout);
  EXPECT_EQ(durable_, 2);
  Append(Entries(2, 1));
  EXPECT_EQ(durable_, 3) << "nobody else waits for that disk";
  EXPECT_EQ(world_.journal().status().run_timeouts, 1U);
  runs_.pop_front();
  WriteOldestRun();
  Append(Entries(1, 5));
  EXPECT_EQ(durable_, 3);
  ASSERT_TRUE(world_.Await([&](Done<void> done) { world_.journal().Close(std::move(done)); }));
  ASSERT_TRUE(world_.Reopen());
  ExpectPayloads(world_.group(1).entries, 6);
}

TEST_F(References, RunsBeginAgainTenSecondsAfterATimeout) {
  Append(Entries(1, 1));
  world_.RunFor(world_.options().run_timeout + std::chrono::seconds(9));
  Append(Entries(2, 1));
  EXPECT_EQ(runs_.size(), 1U);
  world_.RunFor(std::chrono::seconds(1));
  Append(Entries(3, 1));
  EXPECT_EQ(runs_.size(), 2U);
}

TEST_F(References, OtherBytesInTheSegmentAreDamageOfThatGroupEvenAtTheEnd) {
  for (const std::uint32_t group : {1, 2, 3}) {
    Append(Entries(group, 1));
    WriteOldestRun();
  }
  world_.disk().WriteAll("segment-2", "short");
  ASSERT_TRUE(world_.disk().Corrupt("segment-3", kBytes + 7));
  EXPECT_FALSE(world_.Read(3, {{1}, {2}, 1 << 20}));
  ASSERT_TRUE(world_.Reopen());
  ExpectPayloads(world_.group(1).entries, 2);
  ASSERT_EQ(world_.verdict().damages.size(), 2U);
  EXPECT_TRUE(world_.verdict().Concerns({2}));
  EXPECT_EQ(world_.verdict().damages[1].Describe(),
            "segment segment-3: the batch of entry 2 at position 5000 has a wrong checksum; "
            "affects Raft group 3");
}

TEST_F(References, WhatIsAppliedOrCutOffNeedsNoSegment) {
  Append(Entries(1, 1));
  WriteOldestRun();
  Append({.group = {1}, .truncate_from = Index{2}});
  world_.base().applied[{1}] = {1};
  world_.disk().WriteAll("segment-1", "");
  ASSERT_TRUE(world_.Reopen());
  EXPECT_TRUE(world_.verdict().damages.empty());
}

TEST_F(References, ASuccessorsManifestCoversItsEntriesAndNoOtherOneDoes) {
  Append({.group = {1}, .removed = true, .created = JournalCreated{.incarnation = {9}}});
  Append(Entries(1, 1));
  WriteOldestRun();
  world_.base().applied[{1}] = {2};
  world_.base().replicas[{1}] = {{1}, {8}};
  ASSERT_TRUE(world_.Reopen());
  ExpectPayloads(world_.group(1).entries, 2);
  world_.base().replicas[{1}] = {{1}, {9}};
  world_.disk().WriteAll("segment-1", "");
  ASSERT_TRUE(world_.Reopen());
  EXPECT_TRUE(world_.verdict().damages.empty());
}

TEST_F(References, AReadErrorOfASegmentEndsTheStartAndFencesNothing) {
  Append(Entries(1, 1));
  WriteOldestRun();
  world_.Crash();
  world_.disk().Inject({.call = DiskFault::Call::kRead, .path_part = "segment"});
  EXPECT_FALSE(world_.Open());
  world_.Crash();
  ASSERT_TRUE(world_.Open());
  EXPECT_TRUE(world_.verdict().damages.empty());
}

TEST_F(References, PayloadsThatTheJournalHasTakenNeedNoSegment) {
  const auto take = [&](Done<void> done) {
    world_.journal().TakePayloads({1}, Entries(1, 1).entries, std::move(done));
  };
  Append(Entries(1, 1));
  EXPECT_FALSE(world_.Await(take)) << "their references are still to come";
  WriteOldestRun();
  ASSERT_TRUE(world_.Await(take));
  world_.disk().WriteAll("segment-1", "");
  ExpectPayloads(world_.Read(1, {{1}, {2}, 1 << 20}).value(), 2);
  ASSERT_TRUE(world_.Reopen());
  ExpectPayloads(world_.group(1).entries, 2);
}

TEST_F(References, TheyCountAsTheirPayloadsAndAreMovedAsReferences) {
  Append(Entries(1, 1));
  WriteOldestRun();
  for (std::uint64_t first = 1; first < 60; first += 10) {
    Append(Entries(2, first, 10));
    WriteOldestRun();
  }
  ASSERT_TRUE(world_.journal().WantsCheckpoint());
  ASSERT_TRUE(world_.Checkpoint({{2, 60}}));
  ASSERT_TRUE(world_.journal().OldestIsPinned());
  ASSERT_TRUE(
      world_.Await([&](Done<void> done) { world_.journal().RewriteForward(std::move(done)); }));
  ASSERT_TRUE(world_.Checkpoint({}));
  EXPECT_EQ(world_.journal().status().files_recycled, 1U);
  ASSERT_TRUE(world_.Reopen());
  ExpectPayloads(world_.group(1).entries, 2);
  EXPECT_TRUE(world_.group(1).entries.front().reference);
}

}  // namespace
}  // namespace kronika::wal::references_test
