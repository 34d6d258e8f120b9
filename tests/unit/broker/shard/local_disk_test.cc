// What a broker concludes from the calls on its own disks, and from the receipts in its store.
#include "broker/shard/local_disk.h"

#include <gtest/gtest.h>

#include "base/fake/fake_files.h"
#include "base/fake/fake_kv.h"
#include "base/fake/sim_loop.h"

namespace kronika::broker::local_disk_test {
namespace {

using std::chrono::seconds;

class LocalDiskTest : public testing::Test {
 protected:
  // As the fitness monitor and the disk reserve look at it. A checkpoint is stalled throughout.
  Symptoms Observe(Duration length, bool run_is_overdue = false) {
    Symptoms out;
    for (const Instant end = loop_.Now() + length; loop_.Now() < end;) {
      disk_.segments().Space(
          [this](Result<SpaceInfo> space) { space_ = std::move(space).value(); });
      scheduler_.RunFor(FitnessJudge::kPeriod);
      out = {};
      disk_.Observe({run_is_overdue, loop_.Now() - began_}, out);
    }
    return out;
  }
  void HangSyncOfASegment() {
    fake_disk_.WriteAll("t-0/0.log", "");
    fake_disk_.Inject({.call = DiskFault::Call::kSync,
                       .path_part = "0.log",
                       .hangs_until = loop_.Now() + std::chrono::hours(1)});
    disk_.segments().Open("t-0/0.log", {}, [this](Result<std::unique_ptr<File>> file) {
      file_ = std::move(file).value();
      file_->Sync([](const Status&) {});
    });
  }
  void Put(ReceiptKv& store, const std::string& key, Durability durability) {
    KvBatch batch;
    batch.Put(key, "");
    store.Apply(std::move(batch), durability, [](const Status&) {});
    scheduler_.RunFor(seconds(1));
  }
  // Writes a batch for each letter, a synced one for a capital; the batch `lost` is lost. Then the
  // power fails.
  void Live(std::string_view keys, char lost = 0) {
    FakeKv kv(fake_store_, loop_);
    ReceiptKv store(kv);
    ASSERT_TRUE(store.Load());
    store.Enable();
    for (const char key : keys) {
      if (key == lost) fake_store_.LoseNextBatch();
      Put(store, {key}, key < 'a' ? Durability::kSynced : Durability::kBuffered);
    }
    fake_store_.CrashLosing(0);
  }
  bool Starts() {
    FakeKv kv(fake_store_, loop_);
    return ReceiptKv(kv).Load().has_value();
  }

  SeededRng rng_{1};
  SimScheduler scheduler_{rng_};
  SimLoop loop_{scheduler_};
  const Instant began_ = loop_.Now();
  FakeDisk fake_disk_{rng_};
  FakeFiles files_{fake_disk_, loop_};
  FakeKvStore fake_store_{rng_};
  FakeKv kv_{fake_store_, loop_};
  bool stopped_ = false;
  LocalDisk disk_{
      {loop_, NullLog(), files_, files_, kv_, [this](const Error&) { stopped_ = true; }}};
  std::unique_ptr<File> file_;
  SpaceInfo space_;
};

TEST_F(LocalDiskTest, AHangingStoreMakesTheCheckpointOverdueAndIsNamed) {
  fake_store_.Stall(loop_.Now() + std::chrono::hours(1));
  Put(disk_.store(), "key", Durability::kSynced);
  EXPECT_FALSE(Observe(seconds(58)).checkpoint_overdue);
  const Symptoms late = Observe(seconds(2));
  EXPECT_TRUE(late.checkpoint_overdue);
  EXPECT_FALSE(late.segment_write_overdue);
  EXPECT_EQ(late.oldest_call, "synced write of store/, for 61 s");
  Observe(std::chrono::minutes(10));
  EXPECT_FALSE(stopped_) << "it resumes when the disk does";
}

TEST_F(LocalDiskTest, SegmentsGetLessTimeWhileAProducerWaitsForThem) {
  HangSyncOfASegment();
  EXPECT_FALSE(Observe(seconds(9), true).segment_write_overdue);
  EXPECT_TRUE(Observe(seconds(2), true).segment_write_overdue);
  EXPECT_FALSE(Observe(seconds(48)).segment_write_overdue);
  const Symptoms late = Observe(seconds(2));
  EXPECT_TRUE(late.segment_write_overdue);
  EXPECT_TRUE(late.oldest_call.starts_with("sync of topics/t-0/0.log")) << late.oldest_call;
}

TEST_F(LocalDiskTest, ALongQueueThatMovesIsOverloadButOneStuckCallIsNot) {
  for (int i = 1; i <= 100; ++i) {
    fake_disk_.SetDelays({}, seconds(2 * i));
    disk_.segments().SyncDir("", [](const Status&) {});
  }
  HangSyncOfASegment();
  for (int i = 0; i < 25; ++i) {
    const Symptoms symptoms = Observe(seconds(10));
    EXPECT_FALSE(symptoms.checkpoint_overdue || symptoms.segment_write_overdue) << i;
  }
  fake_disk_.SetDelays({}, {});
  disk_.segments().SyncDir("", [](const Status&) {});
  EXPECT_TRUE(Observe(seconds(20)).checkpoint_overdue);
}

TEST_F(LocalDiskTest, TheOutputOfACompactionDoesNotWaitForRoom) {
  fake_disk_.Inject(
      {.call = DiskFault::Call::kWrite, .persistent = true, .code = ErrorCode::kNoSpace});
  Status written;
  disk_.segments().Create("t-0/00000000000000000000.log.compacted-1", {},
                          [&](Result<std::unique_ptr<File>> file) {
                            file_ = std::move(file).value();
                            file_->Write(0, {Slice::CopyOf("x")}, Durability::kBuffered,
                                         [&](Status status) { written = std::move(status); });
                          });
  EXPECT_FALSE(Observe(seconds(5)).shortage);
  EXPECT_FALSE(written);
}

TEST_F(LocalDiskTest, WaitingForRoomIsAShortageAndNeverAHang) {
  fake_disk_.Inject(
      {.call = DiskFault::Call::kCreate, .persistent = true, .code = ErrorCode::kNoSpace});
  disk_.segments().Create("t-0/0.log", {}, [](const auto&) {});
  const Symptoms symptoms = Observe(std::chrono::minutes(10), true);
  EXPECT_FALSE(symptoms.segment_write_overdue || symptoms.checkpoint_overdue || stopped_);
  EXPECT_TRUE(symptoms.shortage);
  EXPECT_EQ(space_.writable_bytes(), 0U);
  fake_disk_.ClearFaults();
  EXPECT_FALSE(Observe(seconds(1)).shortage);
  EXPECT_GT(space_.writable_bytes(), 0U);
}

TEST_F(LocalDiskTest, AStoreOverItsQuotaNamesTheResource) {
  fake_store_.Stall(loop_.Now() + std::chrono::hours(1), ErrnoError(EDQUOT, "write", "store"));
  Put(disk_.store(), "key", Durability::kSynced);
  const Symptoms symptoms = Observe(std::chrono::minutes(10));
  EXPECT_FALSE(symptoms.checkpoint_overdue || stopped_);
  EXPECT_EQ(symptoms.shortage.value_or(DiskShortage()).resource, DiskResource::kQuota);
}

TEST_F(LocalDiskTest, ACheckpointThatStallsOnASoundDiskEndsTheBroker) {
  EXPECT_TRUE(Observe(seconds(295)).checkpoint_overdue);
  EXPECT_FALSE(stopped_);
  Observe(seconds(10));
  EXPECT_TRUE(stopped_);
}

TEST_F(LocalDiskTest, AStartNoticesEachLostBatchBeforeASyncedOne) {
  for (const char lost : std::string_view("abCdE")) {
    fake_store_.WriteAll({});
    Live("abCdEfG", lost);
    EXPECT_FALSE(Starts()) << lost;
  }
}

TEST_F(LocalDiskTest, ALostBatchThatNoSyncCoveredIsForgotten) {
  for (const std::string_view keys : {"Axb", "xb"}) {
    fake_store_.WriteAll({});
    Live(keys, 'x');
    Live("CD");
    EXPECT_TRUE(Starts()) << keys;
  }
}

TEST_F(LocalDiskTest, ReceiptsWaitForTheirVersionAndDoNotPileUp) {
  Put(disk_.store(), "a", Durability::kSynced);
  EXPECT_EQ(fake_store_.pairs().size(), 1U);
  Live("bcD");
  Live("efG");
  EXPECT_EQ(fake_store_.pairs().size(), 7U + 2U);
}

}  // namespace
}  // namespace kronika::broker::local_disk_test
