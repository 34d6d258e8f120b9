// The journal's parts without a Journal or an opening around them.
#include <gtest/gtest.h>

#include "journal_world.h"
#include "wal/journal/journal_parts.h"

namespace kronika::wal {
namespace {

class JournalPartsTest : public testing::Test {
 protected:
  static constexpr GroupId kGroup{7};

  void SetUp() override {
    ASSERT_TRUE(
        world_.Await([&](Done<void> done) { files_.CreateDir("journal", std::move(done)); }));
    for (int i = 0; i < 4; ++i) {
      ASSERT_TRUE(world_.Await([&](Done<void> done) {
        parts_->files.Fill(parts_->options.file_bytes, std::move(done));
      }));
    }
    ASSERT_TRUE(world_.Await([&](Done<void> done) {
      parts_->writer.Open({.open_epoch = 1, .sequence = 40}, std::move(done));
    }));
    world_.RunFor(std::chrono::milliseconds(1));  // the writer looks for more after each commit
  }
  // The first entry of the group. It is pending until the writer is woken.
  void QueueEntry() {
    const JournalEntry entry = MakeEntry(1, 1, "payload");
    parts_->index.AppendPending(kGroup, entry, 1);
    parts_->writer.queue().Push(
        {.group = kGroup,
         .ticket = 1,
         .records = {{.kind = RecordKind::kEntry, .group = kGroup, .entry = entry}},
         .done = [this](const Status& status) { durable_ = status.has_value(); }});
  }

  JournalWorld world_;
  FakeFiles files_{world_.disk(), world_.loop()};
  std::shared_ptr<JournalParts> parts_ = std::make_shared<JournalParts>(
      JournalSeams{world_.loop(), files_, NullLog()}, world_.options());
  bool durable_ = false;
};

TEST_F(JournalPartsTest, TheWriterGoesOnFromTheEndThatItIsGiven) {
  EXPECT_EQ(parts_->writer.end().sequence, 41U);
  EXPECT_EQ(parts_->writer.end().acknowledged_sequence, 0U);
  EXPECT_EQ(parts_->CurrentRoom(), parts_->options.file_bytes - kBlockBytes);
}

TEST_F(JournalPartsTest, TheReaderWaitsForAPendingEntry) {
  QueueEntry();
  std::string read;
  parts_->reader.Read(kGroup, {Index{1}, Index{1}},
                      [&](const auto& entries) { read = entries ? Line(*entries) : "failed"; });
  world_.RunFor(std::chrono::milliseconds(1));
  EXPECT_EQ(read, "");
  parts_->writer.Wake();
  ASSERT_TRUE(world_.RunUntil([&] { return durable_ && !read.empty(); }));
  EXPECT_EQ(read, "1@1");
}

TEST_F(JournalPartsTest, TheRewriterUnpinsTheOldestFile) {
  QueueEntry();
  parts_->writer.Wake();
  ASSERT_TRUE(world_.RunUntil([&] { return durable_; }));
  parts_->files.current()->used_bytes = parts_->options.file_bytes;
  parts_->TakeNextFile(kBlockBytes);
  ASSERT_TRUE(parts_->OldestIsPinned());
  ASSERT_TRUE(
      world_.Await([&](Done<void> done) { parts_->rewriter.RewriteOldest(std::move(done)); }));
  EXPECT_FALSE(parts_->OldestIsPinned());
}

}  // namespace
}  // namespace kronika::wal
