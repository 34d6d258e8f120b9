// An open within a bound on memory: files are scanned in pieces, committed entries stay on disk.
#include <gtest/gtest.h>

#include "journal_image.h"
#include "journal_world.h"

namespace kronika::wal::backlog_test {
namespace {

constexpr std::size_t kEntryBytes = 100 + kEntryHeaderBytes + JournalOptions::kReplayedEntryBytes;

class Backlogs : public testing::Test {
 protected:
  void SetUp() override {
    world_.options().first_file_bytes = world_.options().file_bytes;
    world_.base().backlog_types = {.deferred = {2}, .batch = 2};
    ASSERT_TRUE(world_.Open());
  }
  // The write says that all before it is committed.
  void Append(JournalWrite write) {
    const JournalEntry& first = write.entries.front();
    write.hard_state = JournalHardState{.term = first.term, .commit = first.index - 1};
    ASSERT_TRUE(world_.Append(std::move(write)));
  }
  void ReopenWithin(std::size_t memory_bytes) {
    world_.options().replay_memory_bytes = memory_bytes;
    ASSERT_TRUE(world_.Reopen());
  }
  // The entries of each range, with a "|" between two ranges.
  std::string Read(std::vector<GroupRange> ranges, std::size_t entries) {
    std::optional<Result<RangeEntries>> read;
    world_.journal().ReadRanges(std::move(ranges), entries * kEntryBytes,
                                [&](Result<RangeEntries> result) { read = std::move(result); });
    EXPECT_TRUE(world_.RunUntil([&] { return read.has_value(); }));
    if (!read || !*read) return "error";
    std::string out;
    for (const auto& range : **read) {
      for (const JournalEntry& entry : range.value()) EXPECT_EQ(entry.payload.block_size(), 100U);
      out += Line(*range) + "|";
    }
    return out;
  }

  JournalWorld world_;
};

TEST_F(Backlogs, CommittedEntriesStayOnDiskOnlyIfTheyDoNotFit) {
  for (const std::uint32_t group : {0U, 1U}) {
    Append(MakeEntries(group, 1, 3));
    Append(MakeEntries(group, 4, 2));
  }
  ReopenWithin(20 * kEntryBytes);
  EXPECT_FALSE(world_.group(1).backlog);
  EXPECT_EQ(Line(world_.group(1).entries), "1@1 2@1 3@1 4@1 5@1");

  world_.base().applied[{1}] = {1};
  ReopenWithin(5 * kEntryBytes);
  const RecoveredLog log = world_.group(1);
  EXPECT_EQ(log.backlog.value().first, Index{2});
  EXPECT_EQ(log.backlog.value().last, Index{3});
  EXPECT_EQ(Line(log.entries), "4@1 5@1");
  EXPECT_TRUE(log.entries.at(0).payload.text().starts_with("1:4:1:"));
  EXPECT_EQ(Line(world_.group(0).entries), "1@1 2@1 3@1 4@1 5@1") << "the metadata group";
}

TEST_F(Backlogs, TheOutlineHasTermsAndTheUsersOwnEntries) {
  Append(MakeEntries(1, 1, 6));
  JournalWrite write = MakeEntries(1, 4, 4, 2);  // cuts three entries off
  write.entries[2].type = 1;
  Append(std::move(write));
  Append(MakeEntries(1, 8, 1, 2));
  ReopenWithin(1);
  const std::vector<JournalEntry> outline = world_.group(1).backlog.value().outline;
  ASSERT_EQ(Line(outline), "1@1 4@2 6@2");
  EXPECT_TRUE(outline[1].payload.empty());
  EXPECT_TRUE(outline[2].payload.text().starts_with("1:6:2:"));
}

TEST_F(Backlogs, ASuccessorsManifestShortensItsBacklog) {
  Append(MakeEntries(1, 1, 9));
  ASSERT_TRUE(world_.Append(
      {.group = {1}, .removed = true, .created = JournalCreated{.incarnation = {7}}}));
  Append(MakeEntries(1, 1, 4));
  Append(MakeEntries(1, 5, 1));
  world_.base().applied[{1}] = {2};
  ReopenWithin(1);
  EXPECT_EQ(world_.group(1).backlog.value().first, Index{1}) << "the manifest is the predecessor's";
  world_.base().replicas[{1}] = {Generation{1}, Incarnation{7}};
  ReopenWithin(1);
  EXPECT_EQ(world_.group(1).backlog.value().first, Index{3});
}

TEST_F(Backlogs, RangesAreReadInTheJournalsOrder) {
  for (const std::uint64_t first : {1U, 3U}) {
    Append(MakeEntries(2, first, 2));
    Append(MakeEntries(1, first, 2));
  }
  EXPECT_EQ(Read({{{1}, {1}, {4}}, {{2}, {1}, {4}}}, 0), "|1@1|");
  EXPECT_EQ(Read({{{1}, {1}, {4}}, {{2}, {1}, {4}}}, 5), "1@1 2@1|1@1 2@1 3@1|");
  EXPECT_EQ(Read({{{1}, {2}, {3}}, {{2}, {4}, {4}}}, 9), "2@1 3@1|4@1|");
  EXPECT_EQ(Read({{{1}, {4}, {5}}}, 9), "error");
}

TEST_F(Backlogs, AMovedEntryStillComesBeforeItsSuccessors) {
  Append(MakeEntries(1, 1, 2));
  for (std::uint64_t index = 1; index <= 12; ++index) Append(MakeEntries(2, index, 1, 1, 25'000));
  Append(MakeEntries(1, 3, 2));
  Append(MakeEntries(1, 5, 1));
  world_.journal().ReleaseTo({2}, {12});
  ASSERT_TRUE(world_.journal().OldestIsPinned());
  ASSERT_TRUE(
      world_.Await([&](Done<void> done) { world_.journal().RewriteForward(std::move(done)); }));
  ASSERT_TRUE(world_.Checkpoint({{2, 12}}));
  ReopenWithin(1);
  EXPECT_EQ(world_.group(1).backlog.value().last, Index{4});
  EXPECT_EQ(Read({{{1}, {1}, {4}}}, 3), "1@1 2@1 3@1|");
}

TEST_F(Backlogs, ManyEntriesMakeACheckpointDue) {
  world_.options().files = 12;  // nothing else asks for one
  world_.options().checkpoint_entries = 300;
  ASSERT_TRUE(world_.Reopen());
  world_.RunFor(std::chrono::seconds(1));
  Append(MakeEntries(1, 1, 299));
  EXPECT_FALSE(world_.journal().WantsCheckpoint());
  Append(MakeEntries(1, 300, 1));
  EXPECT_TRUE(world_.journal().WantsCheckpoint());
  ASSERT_TRUE(world_.Checkpoint({}));
  EXPECT_FALSE(world_.journal().WantsCheckpoint()) << "it could release none of them";
}

std::string Summary(const FileScan& scan) {
  std::string out;
  for (const ScannedCommit& commit : scan.commits) {
    out += std::to_string(commit.header.sequence) + ":" + std::to_string(commit.records.size()) +
           commit.broken + " ";
  }
  for (const ScannedFooter& footer : scan.footers)
    out += "footer of " + std::to_string(footer.footer.groups.size()) + " groups ";
  return out;
}

FileScan ScanInPieces(const ScanRequest& request, std::string_view file, std::size_t piece_bytes) {
  FileScanner scanner(request, JournalImage::kFileBlocks * kBlockBytes, piece_bytes);
  while (!scanner.done()) {
    const auto [position, bytes] = scanner.NextPiece();
    scanner.Scan(Slice::CopyOf(file.substr(std::min(position, file.size()), bytes)).bytes());
  }
  return scanner.TakeResult();
}

TEST(FileScanner, PiecesOfAnySizeShowWhatTheWholeFileShows) {
  JournalImage image(1);
  image.Commit({EntryRecord(1, 1, 1, 3 * kBlockBytes)});
  std::vector<JournalRecord> many;  // their footer is longer than a block
  for (std::uint32_t group = 1; group <= 1100; ++group) many.push_back(CutRecord(group, 9));
  image.Commit(many);
  image.Commit({EntryRecord(1, 2, 1)});
  const ScanRequest request{.name = "file", .number = 1};
  for (std::size_t block = 0; block <= image.block; ++block) {
    std::string zeroed = image.files.at(1);
    zeroed.replace(block * kBlockBytes, kBlockBytes, kBlockBytes, '\0');
    for (const std::string& file : {zeroed, zeroed.substr(0, block * kBlockBytes + 1)}) {
      for (const std::size_t blocks : {1U, 2U, 5U}) {
        EXPECT_EQ(Summary(ScanInPieces(request, file, blocks * kBlockBytes)),
                  Summary(ScanFile(request, AsBytes(file))))
            << "block " << block << " in pieces of " << blocks;
      }
    }
  }
}

TEST(FileScanner, KeepsLittleOfWhatIsNotReplayedOrDoesNotFit) {
  JournalImage image(1);
  for (std::uint64_t index = 1; index <= 6; ++index) image.Commit({EntryRecord(1, index, 1)});
  const ScanRequest request{.name = "file",
                            .number = 1,
                            .replay_from = {4},
                            .wants_payload = [](GroupId, Index) { return true; },
                            .replay_bytes_max = 3 * JournalOptions::kReplayedEntryBytes};
  EXPECT_EQ(Summary(ScanFile(request, AsBytes(image.files.at(1)))), "3:0 4:1 5:1 6:0 ");
}

}  // namespace
}  // namespace kronika::wal::backlog_test
