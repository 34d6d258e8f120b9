// LocalLog and the classes that work on it, each without a LogCore.
#include "wal/log/local_log.h"

#include <gtest/gtest.h>

#include "log_world.h"
#include "wal/log/log_recovery.h"

namespace kronika::wal {
namespace {

class LocalLogTest : public testing::Test {
 protected:
  void AddSegment(std::int64_t base_offset) {
    log_->segments.push_back(log_->NewSegment(base_offset, 0));
  }
  // One record, as the entry with the index `offset` + 1.
  static PendingBatch BatchAt(std::int64_t offset) {
    RecordBuilder builder({.base_offset = offset, .leader_epoch = 1});
    builder.Add({.timestamp = 1, .value = "value"});
    const Slice bytes = builder.Build();
    return {.bytes = bytes,
            .header = *ParseBatchHeader(bytes.bytes()),
            .index = Index{static_cast<std::uint64_t>(offset) + 1}};
  }

  LogWorld world_;
  std::shared_ptr<LocalLog> log_ =
      std::make_shared<LocalLog>(world_.environment(), SmallOptions(), world_.manifest());
};

TEST_F(LocalLogTest, ASegmentEndsWhereTheNextOneBegins) {
  AddSegment(10);
  AddSegment(20);
  log_->written_offset = 25;
  EXPECT_EQ(log_->SegmentOf(19), 0U);
  EXPECT_EQ(log_->SegmentOf(20), 1U);
  EXPECT_EQ(log_->EndOfSegment(*log_->segments[0]), 20);
  EXPECT_EQ(log_->EndOfSegment(*log_->segments[1]), 25);
}

TEST_F(LocalLogTest, AChunkEndsAtWhatIsDurableAndAtACheckpoint) {
  AddSegment(0);
  WriteBehindQueue queue(*log_);
  for (std::int64_t offset = 0; offset < 3; ++offset) queue.Push(BatchAt(offset));
  queue.SetDurable(Index{2});
  EXPECT_FALSE(queue.ChunkDue());
  queue.FlushTo(3);
  EXPECT_TRUE(queue.ChunkDue());
  EXPECT_EQ(queue.NextChunk(*log_->segments[0], 1).size(), 1U);
  EXPECT_EQ(queue.NextChunk(*log_->segments[0], 3).size(), 2U);
  EXPECT_EQ(queue.PopWritten(2, *log_->segments[0]), 2);
  EXPECT_FALSE(queue.ChunkDue());
}

TEST_F(LocalLogTest, CheckpointsFinishInTheirOrder) {
  LogFlusher flusher(*log_);
  std::vector<std::int64_t> finished;
  for (const std::int64_t end : {5, 9})
    flusher.Add({.end_offset = end, .done = [&, end](const auto&) { finished.push_back(end); }});
  flusher.Finish(Manifest{});
  EXPECT_EQ(finished, std::vector<std::int64_t>{5});
  ASSERT_NE(flusher.current(), nullptr);
  EXPECT_EQ(flusher.current()->end_offset, 9);
}

TEST_F(LocalLogTest, AReplacedSegmentStaysForItsManifestAndItsReaders) {
  ReplacedSegments replaced;
  auto reader = log_->NewSegment(0, 0);
  replaced.Add({.old = {reader}});
  replaced.Add({.old = {log_->NewSegment(10, 0)}});
  replaced.MarkDurable(1);
  EXPECT_FALSE(replaced.OldestMayGo());
  reader.reset();
  ASSERT_TRUE(replaced.OldestMayGo());
  EXPECT_TRUE(world_.Wait<void>([&](auto done) { replaced.RemoveOldest(*log_, std::move(done)); }));
  EXPECT_EQ(replaced.runs().size(), 1U);
  EXPECT_FALSE(replaced.OldestMayGo());
}

TEST_F(LocalLogTest, RecoveryRemovesASegmentThatTheManifestLacks) {
  const std::string path = log_->NewSegment(0, 0)->Path(SegmentFile::kLog);
  world_.disk().WriteAll(path, "left by a crash");
  ASSERT_TRUE(world_.disk().ReadAll(path));
  const ReplacedSegments replaced;
  EXPECT_TRUE(
      world_.Wait<void>([&](auto done) { RecoverFolder(log_, replaced, 0, std::move(done)); }));
  EXPECT_FALSE(world_.disk().ReadAll(path));
}

}  // namespace
}  // namespace kronika::wal
