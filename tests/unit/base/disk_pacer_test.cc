// When consumers' reads give way to the journal, and what real files leave in the page cache.
#include "base/disk/disk_pacer.h"

#include <fcntl.h>
#include <gtest/gtest.h>

#include "tests/support/cpp/log_lines.h"
#include "tests/unit/base/files_world.h"

namespace kronika::disk_pacer_test {
namespace {

using std::chrono::milliseconds;
constexpr std::size_t kMiB = 1 << 20;

// A window on a volume of 30 MiB/s, with a reader that takes all it may. True if that was too much.
bool ReadGreedily(BackgroundRate& rate, double idle_latency, double write_rate = 0) {
  const double wanted = rate.ReadRate().value_or(100 * kMiB);
  const bool overloaded = wanted + write_rate > 30 * kMiB;
  rate.Update({.seconds = 0.2,
               .read_bytes = std::min<double>(wanted, 30 * kMiB) * 0.2,
               .written_bytes = write_rate * 0.2,
               .sync_seconds_squared = overloaded ? 0.2 : idle_latency,
               .sync_seconds = 1,
               .reads_waited = rate.ReadRate().has_value()});
  return overloaded;
}

TEST(BackgroundRate, StaysJustBelowWhatHurtsAlsoWhereSyncsAreAlwaysSlow) {
  for (const double idle_latency : {0.002, 0.03}) {
    BackgroundRate rate(milliseconds(10));
    for (int i = 0; i < 200; ++i) ReadGreedily(rate, idle_latency);
    int overloads = 0;
    for (int i = 0; i < 1000; ++i) {
      overloads += ReadGreedily(rate, idle_latency) ? 1 : 0;
      ASSERT_GT(rate.ReadRate(), 20.0 * kMiB);
    }
    EXPECT_LT(overloads, 25);
  }
}

TEST(BackgroundRate, WritesComeFirstButConsumersCatchUp) {
  BackgroundRate rate(milliseconds(10));
  ReadGreedily(rate, 0.002);
  ReadGreedily(rate, 0.002, 8 * kMiB);
  EXPECT_LT(rate.ReadRate(), 17.0 * kMiB);
  for (int i = 0; i < 200; ++i) ReadGreedily(rate, 0.002, 20 * kMiB);
  EXPECT_GT(rate.ReadRate(), 39.0 * kMiB);
  rate.Update({.seconds = 61});
  EXPECT_FALSE(rate.ReadRate());
}

class Pacer : public testing::Test {
 protected:
  // Ends a window with a sync that takes `time`.
  void Sync(Duration time, std::uint64_t read_bytes = 1) {
    world_.scheduler().RunFor(DiskPacer::kWindow);
    pacer_->OnDiskRead(read_bytes);
    Done<void> done = pacer_->TimeSync([](const Status&) {});
    world_.scheduler().RunFor(time);
    done({});
  }
  void Schedule(ReadSpeed speed, std::uint64_t bytes, std::uint64_t& granted) {
    pacer_->Schedule(speed, bytes, [&granted](auto from, auto to) { granted += to - from; });
  }

  SimWorld world_;
  LogLines log_{LogLevel::kInfo};
  std::shared_ptr<DiskPacer> pacer_ =
      std::make_shared<DiskPacer>(world_.loop(), log_, milliseconds(10));
};

TEST_F(Pacer, ThrottlesOnlyIfReadsSlowABusyJournal) {
  Sync(milliseconds(9));
  Sync(milliseconds(50), 0);
  EXPECT_FALSE(pacer_->IsThrottling());
  Sync(milliseconds(50));
  EXPECT_TRUE(pacer_->IsThrottling());
  std::uint64_t granted = 0;
  Schedule(ReadSpeed::kBackground, 100 * kMiB, granted);
  world_.scheduler().RunFor(2 * DiskPacer::kHold);
  EXPECT_EQ(granted, 100 * kMiB);
  EXPECT_EQ(pacer_->paused(), Duration::zero()) << "no consumer has waited";
}

TEST_F(Pacer, DoesNotThrottleForAJournalThatNoProducerUses) {
  bool has_producers = false;
  pacer_->WatchProducers([&] { return has_producers; });
  Sync(milliseconds(50));
  EXPECT_FALSE(pacer_->IsThrottling());
  has_producers = true;
  Sync(milliseconds(50));
  EXPECT_TRUE(pacer_->IsThrottling());
}

TEST_F(Pacer, GrantsEvenPiecesAndSnapshotsGoFirst) {
  Sync(milliseconds(50));
  std::uint64_t consumer = 0, snapshot = 0;
  Schedule(ReadSpeed::kPaced, kMiB, consumer);
  EXPECT_EQ(consumer, DiskPacer::kPieceBytesMin);
  world_.scheduler().RunFor(milliseconds(120));
  EXPECT_EQ(consumer, kMiB / 2);
  Schedule(ReadSpeed::kDropBehind, kMiB, snapshot);
  world_.scheduler().RunFor(2 * DiskPacer::kSnapshotWaitMax);
  EXPECT_EQ(snapshot, kMiB);
  EXPECT_LT(consumer, kMiB);
  world_.scheduler().RunFor(milliseconds(200));
  EXPECT_GT(pacer_->paused(), milliseconds(250));
  EXPECT_EQ(log_.lines.size(), 1U);
}

// A real file of 8 MiB, none of which is in the page cache. The pacer keeps its simulated clock.
class ColdFile : public Pacer {
 protected:
  void SetUp() override {
    Append(8 * kMiB, Durability::kSynced);
    ::posix_fadvise(file_->descriptor(), 0, 0, POSIX_FADV_DONTNEED);
    ::posix_fadvise(file_->descriptor(), 0, 0, POSIX_FADV_RANDOM);
    if (DiskBytesOf(7 * kMiB) == 0) GTEST_SKIP() << "the temporary folder is not on a disk";
  }
  void Append(std::size_t bytes, Durability durability) {
    ASSERT_TRUE(file_->Write(file_->size(), {Slice::CopyOf(std::string(bytes, 'x'))}, durability));
  }
  std::uint64_t DiskBytesOf(std::uint64_t position) {
    return file_->ReadCounted(position, kBlockBytes).value().disk_bytes;
  }

  TemporaryFolder folder_;
  std::shared_ptr<PosixFile> file_ =
      PosixRoot::Make(folder_.path()).value()->Create("file", {}).value();
};

TEST_F(ColdFile, KeepsOnlyTheEndOfWhatNobodyExpectsToRead) {
  file_->ExpectReads(false);
  while (file_->size() < 13 * kMiB) Append(300'001, Durability::kSynced);
  EXPECT_EQ(DiskBytesOf(file_->size() - 1), 0U) << "the next append would wait for this block";
  EXPECT_GT(DiskBytesOf(9 * kMiB), 0U);
}

TEST_F(ColdFile, LargeAppendsGoPastThePageCacheUnlessReadsAreExpected) {
  Append(kMiB, Durability::kBuffered);
  file_->ExpectReads(false);
  Append(kMiB, Durability::kBuffered);
  EXPECT_EQ(DiskBytesOf(8 * kMiB), 0U);
  EXPECT_GT(DiskBytesOf(9 * kMiB), 0U);
}

TEST_F(ColdFile, OnlyAReadFromTheDiskDropsWhatIsBehindIt) {
  ASSERT_TRUE(file_->Read(0, 3 * kMiB));
  ASSERT_TRUE(file_->ReadDroppingBehind(2 * kMiB, kMiB));
  EXPECT_EQ(DiskBytesOf(kMiB), 0U);
  ASSERT_TRUE(file_->ReadDroppingBehind(3 * kMiB, kMiB));
  EXPECT_GT(DiskBytesOf(kMiB), 0U);
}

TEST_F(ColdFile, OnlyPacedReadsFromTheDiskPause) {
  AsioWorld real;
  ThreadFile file(real.loop(), std::make_shared<WorkerPool>("files", 1), file_, pacer_);
  const auto read = [&](std::uint64_t position, ReadSpeed speed, const Status& verdict = {}) {
    return real.Await<Slice>([&](Done<Slice> done) {
      file.ReadChecked(
          position, kMiB, speed, [verdict](Bytes) { return verdict; }, std::move(done));
    });
  };
  Sync(milliseconds(50));
  EXPECT_TRUE(read(0, ReadSpeed::kFull));
  EXPECT_TRUE(read(0, ReadSpeed::kPaced));
  EXPECT_TRUE(log_.lines.empty());
  EXPECT_FALSE(read(0, ReadSpeed::kPaced, Fail(ErrorCode::kCorruption, "damaged")));
  std::size_t bytes = 0;
  file.ReadChecked(
      kMiB, kMiB, ReadSpeed::kPaced, [](Bytes) { return Status(); },
      [&](const Result<Slice>& cold) { bytes = cold.value().size(); });
  ASSERT_TRUE(real.RunUntil([&] { return !log_.lines.empty(); }));
  EXPECT_EQ(bytes, 0U);
  world_.scheduler().RunFor(milliseconds(500));
  EXPECT_TRUE(real.RunUntil([&] { return bytes == kMiB; }));
}

}  // namespace
}  // namespace kronika::disk_pacer_test
