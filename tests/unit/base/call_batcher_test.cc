// Disk calls in batches: how they are grouped, and that each keeps its own result.
#include "base/disk/call_batcher.h"

#include <gtest/gtest.h>

#include "tests/unit/base/files_world.h"

namespace kronika::call_batcher_test {
namespace {

class Batcher : public testing::Test {
 protected:
  Done<void> Record() {
    results_.emplace_back();
    return [this, number = results_.size() - 1](Status status) {
      results_[number] = std::move(status);
      ++finished_;
    };
  }
  std::shared_ptr<PosixFile> Written(const std::string& name) {
    auto file = root_->Create(name, {}).value();
    EXPECT_TRUE(file->Write(0, {Slice::CopyOf(name)}, Durability::kBuffered));
    return file;
  }
  bool Finish(std::size_t calls) {
    return world_.RunUntil([&] { return finished_ == calls; });
  }

  TemporaryFolder folder_;
  AsioWorld world_;
  std::vector<Status> results_;
  std::size_t finished_ = 0;
  std::shared_ptr<PosixRoot> root_ = PosixRoot::Make(folder_.path()).value();
  std::shared_ptr<SyncCounts> counts_ = std::make_shared<SyncCounts>();
  CallBatcher batcher_{world_.loop(), std::make_shared<WorkerPool>("files", CallBatcher::kThreads),
                       root_, counts_};
};

TEST_F(Batcher, SyncsOfOneTurnShareAGroupButNotTheirErrors) {
  std::vector<SyncTarget> targets(10);
  for (std::size_t i = 0; i < 8; ++i) targets[i].file = Written(std::to_string(i));
  ASSERT_TRUE(root_->Remove("3"));
  ASSERT_FALSE(targets[5].file->Conclude(Fail(ErrorCode::kIo, "an earlier write failed")));
  targets[8].directory = "missing";
  targets[9].directory = "";
  for (const DiskLane lane : {DiskLane::kSyncs, DiskLane::kSyncedWrites}) {
    for (const SyncTarget& target : targets)
      batcher_.Submit(lane, {.sync = target, .done = Record()});
    ASSERT_TRUE(Finish(results_.size()));
  }
  std::string outcome;
  for (const Status& result : results_) outcome += result ? '.' : 'x';
  EXPECT_EQ(outcome, "...x.x..x....x.x..x.");
  EXPECT_EQ(counts_->syncs, 20U);
  EXPECT_LE(counts_->groups, 6U);
}

TEST_F(Batcher, AGroupIsBoundedInBytes) {
  for (int i = 0; i < 10; ++i)
    batcher_.Submit(DiskLane::kSyncs, {.bytes = CallBatcher::kBatchBytesMax / 2, .done = Record()});
  ASSERT_TRUE(Finish(10));
  EXPECT_GE(counts_->groups, 5U);
}

TEST_F(Batcher, ASyncDoesNotHideAFailedWrite) {
  batcher_.Submit(DiskLane::kSyncedWrites,
                  {.work = []() -> Status { return Fail(ErrorCode::kNoSpace, "full"); },
                   .sync = {.file = Written("file")},
                   .done = Record()});
  ASSERT_TRUE(Finish(1));
  EXPECT_FALSE(results_[0]);
}

TEST_F(Batcher, ALoneCallStartsAtOnceAndLaterOnesPassItIfItHangs) {
  std::atomic<bool> hangs = false;
  const auto hang = [&] {
    hangs = true;
    hangs.notify_all();
    hangs.wait(true);
    return Status();
  };
  batcher_.Submit(DiskLane::kSyncs, {.work = hang, .done = Record()});
  hangs.wait(false);
  for (int i = 0; i < 200; ++i) batcher_.Submit(DiskLane::kSyncs, {.done = Record()});
  EXPECT_TRUE(Finish(200));
  hangs = false;
  hangs.notify_all();
  EXPECT_TRUE(Finish(201));
}

}  // namespace
}  // namespace kronika::call_batcher_test
