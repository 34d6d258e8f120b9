// The error policy as DiskMonitor carries it out, and its account of open calls.
#include "base/disk/disk_monitor.h"

#include <gtest/gtest.h>

#include "base/disk/monitored_disk.h"
#include "base/fake/fake_files.h"
#include "base/fake/fake_kv.h"
#include "base/fake/sim_loop.h"
#include "tests/support/cpp/log_lines.h"

namespace kronika::disk_monitor_test {
namespace {

using Call = DiskFault::Call;
using std::chrono::seconds;

class MonitoredDisk : public testing::Test {
 protected:
  // Its result lands in `results_`.
  Done<void> Note() {
    return [this](Status status) { results_.push_back(std::move(status)); };
  }
  std::unique_ptr<File> Create(const std::string& path, OpenOptions options = {}) {
    std::unique_ptr<File> out;
    files_->Create(path, options,
                   [&out](Result<std::unique_ptr<File>> file) { out = std::move(file).value(); });
    scheduler_.RunFor(seconds(1));
    return out;
  }
  void Refuse(Call call, ErrorCode code = ErrorCode::kNoSpace) {
    disk_.Inject({.call = call, .persistent = true, .code = code});
  }

  SeededRng rng_{1};
  SimScheduler scheduler_{rng_};
  SimLoop loop_{scheduler_};
  FakeDisk disk_{rng_};
  FakeFiles fake_{disk_, loop_};
  LogLines log_{LogLevel::kWarn};
  std::vector<Error> stops_;
  std::vector<Status> results_;
  std::unique_ptr<DiskMonitor> monitor_ = std::make_unique<DiskMonitor>(
      loop_, log_,
      DiskMonitor::Options{.stop = [this](const Error& why) { stops_.push_back(why); }});
  std::unique_ptr<Files> files_ = MonitorFiles(fake_, *monitor_);
  const Slices bytes_ = {Slice::CopyOf("bytes")};
};

TEST_F(MonitoredDisk, NoKindOfSyncIsRepeatedAfterItFailedForLackOfRoom) {
  const auto synced = Create("a"), written = Create("b");
  for (const Call call : {Call::kSync, Call::kSync, Call::kSyncDir})
    disk_.Inject({.call = call, .code = ErrorCode::kNoSpace});
  synced->Sync(Note());
  written->Write(0, bytes_, Durability::kSynced, Note());
  files_->SyncDir("", Note());
  scheduler_.RunFor(seconds(5));
  ASSERT_EQ(results_.size(), 3U);
  for (const Status& result : results_) EXPECT_FALSE(result);
  EXPECT_EQ(stops_.size(), 3U);
}

TEST_F(MonitoredDisk, AFailedSyncStopsNothingIfItsFileIsRemovedOrItsCallerHandlesIt) {
  const auto removed = Create("a"), handled = Create("b", {.handles_failed_sync = true});
  files_->Remove("a", [](const Status&) {});
  scheduler_.RunFor(seconds(1));
  disk_.Inject({.call = Call::kSync, .path_part = "b"});
  removed->Sync(Note());
  handled->Sync(Note());
  scheduler_.RunFor(seconds(1));
  ASSERT_EQ(results_.size(), 2U);
  for (const Status& result : results_) EXPECT_FALSE(result);
  EXPECT_TRUE(stops_.empty());
}

TEST_F(MonitoredDisk, CallsWaitForRoomAndDoNotCountAsStalled) {
  const auto file = Create("a");
  Refuse(Call::kWrite);
  Refuse(Call::kCreate);
  file->Write(0, bytes_, Durability::kSynced, Note());
  files_->CreateDir("folder", Note());
  scheduler_.RunFor(seconds(100));
  EXPECT_TRUE(results_.empty());
  EXPECT_TRUE(monitor_->RoomRefusal());
  EXPECT_LT(monitor_->Stalled(), seconds(1));
  EXPECT_EQ(log_.lines.size(), 2U) << "once a minute";

  disk_.ClearFaults();
  scheduler_.RunFor(seconds(1));
  EXPECT_EQ(results_, std::vector<Status>(2));
  EXPECT_EQ(disk_.ReadAll("a"), "bytes");
  EXPECT_FALSE(monitor_->RoomRefusal());
  EXPECT_TRUE(stops_.empty());
}

TEST_F(MonitoredDisk, ALackOfDescriptorsIsNoLackOfRoom) {
  disk_.WriteAll("a", "");
  Refuse(Call::kOpen, ErrorCode::kBusy);
  bool opened = false;
  files_->Open("a", {}, [&](const auto& file) { opened = file.has_value(); });
  scheduler_.RunFor(seconds(5));
  EXPECT_TRUE(monitor_->HasWaitingCalls());
  EXPECT_FALSE(monitor_->RoomRefusal());
  disk_.ClearFaults();
  scheduler_.RunFor(seconds(1));
  EXPECT_TRUE(opened);
}

TEST_F(MonitoredDisk, AWaitingCallDoesNotBringARemovedFolderBack) {
  const auto file = Create("t-1/a");
  Refuse(Call::kCreate);
  Refuse(Call::kWrite);
  file->Write(0, bytes_, Durability::kBuffered, Note());
  std::map<std::string, bool> created;
  for (const std::string path : {"t-1/b", "t-10/b"})
    files_->Create(path, {}, [&, path](const auto& made) { created[path] = made.has_value(); });
  scheduler_.RunFor(seconds(2));
  files_->RemoveAll("t-1", [](const Status&) {});
  scheduler_.RunFor(seconds(1));
  ASSERT_EQ(results_.size(), 1U);
  EXPECT_FALSE(results_[0]);
  disk_.ClearFaults();
  scheduler_.RunFor(seconds(1));
  EXPECT_EQ(created, (std::map<std::string, bool>{{"t-1/b", false}, {"t-10/b", true}}));
  EXPECT_EQ(disk_.Names(), std::vector<std::string>{"t-10/b"});
}

TEST_F(MonitoredDisk, WritesToThePageCacheDoNotHideAHangingSync) {
  const auto hanging = Create("a"), other = Create("b");
  disk_.Inject({.call = Call::kSync, .path_part = "a", .hangs_until = loop_.Now() + seconds(100)});
  hanging->Sync(Note());
  scheduler_.RunFor(seconds(30));
  other->Write(0, bytes_, Durability::kBuffered, Note());
  scheduler_.RunFor(seconds(1));
  EXPECT_GE(monitor_->Stalled(), seconds(30));
  other->Sync(Note());
  scheduler_.RunFor(seconds(1));
  EXPECT_LE(monitor_->Stalled(), seconds(1)) << "other syncs complete";
  ASSERT_NE(monitor_->Oldest(), nullptr);
  EXPECT_EQ(*monitor_->Oldest()->call.path, "a");
  scheduler_.RunFor(seconds(100));
  EXPECT_EQ(monitor_->Oldest(), nullptr);
}

TEST_F(MonitoredDisk, NothingCompletesAfterItsFileOrItsMonitorHasGone) {
  auto closed = Create("a");
  const auto outliving = Create("b");
  Refuse(Call::kWrite);
  closed->Write(0, bytes_, Durability::kBuffered, Note());
  scheduler_.RunFor(seconds(1));
  closed.reset();
  scheduler_.RunFor(seconds(1));
  EXPECT_FALSE(monitor_->HasWaitingCalls());

  outliving->Write(0, bytes_, Durability::kBuffered, Note());
  outliving->Sync(Note());
  files_.reset();
  monitor_.reset();
  outliving->Sync(Note());
  disk_.ClearFaults();
  scheduler_.RunFor(seconds(1));
  EXPECT_TRUE(results_.empty());
}

TEST_F(MonitoredDisk, AnyFailureOfTheStoreStopsTheBroker) {
  FakeKvStore store(rng_);
  FakeKv fake(store, loop_);
  store.FailNextApply();
  const auto kv = MonitorKv(fake, *monitor_);
  kv->Apply({}, Durability::kBuffered, [](const Status&) {});
  scheduler_.RunFor(seconds(1));
  EXPECT_EQ(stops_.size(), 1U);
}

TEST(ErrorPolicy, ARestartIsWorthTryingAfterASyncLackedRoom) {
  for (const int number : {ENOSPC, EDQUOT, EIO, EROFS}) {
    const Error error = FailedSync(ErrnoError(number, "sync", "a"));
    EXPECT_EQ(JudgeDiskError(DiskCallKind::kSync, error), DiskReaction::kStop);
    EXPECT_EQ(RestartMayHelp(error), number == ENOSPC || number == EDQUOT) << number;
  }
}

TEST(ErrorPolicy, TheTextOfAnErrorDecidesNothing) {
  Error error = FailedSync(ErrnoError(ENOSPC, "sync", "a"));
  EXPECT_FALSE(RestartMayHelp(ErrnoError(EIO, error.text, "a")));
  error.text = "reworded";
  EXPECT_TRUE(RestartMayHelp(error));
}

}  // namespace
}  // namespace kronika::disk_monitor_test
