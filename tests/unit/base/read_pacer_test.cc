// When consumers' reads give way to the journal, and what real files leave in the page cache.
#include "base/disk/read_pacer.h"

#include <fcntl.h>
#include <gtest/gtest.h>

#include "tests/support/cpp/log_lines.h"
#include "tests/unit/base/files_world.h"

namespace kronika::read_pacer_test {
namespace {

using std::chrono::milliseconds;
constexpr std::size_t kMiB = 1 << 20;

class Pacer : public testing::Test {
 protected:
  void Sync(Duration time) {
    Done<void> done = pacer_->TimeSync([](const Status&) {});
    world_.scheduler().RunFor(time);
    done({});
  }

  bool Pauses() { return pacer_->PauseAfter(kMiB) > Duration::zero(); }

  SimWorld world_;
  LogLines log_{LogLevel::kInfo};
  std::shared_ptr<ReadPacer> pacer_ =
      std::make_shared<ReadPacer>(world_.loop(), log_, milliseconds(10));
};

TEST_F(Pacer, PacesOnlyForAWhileAfterASlowSync) {
  Sync(milliseconds(10));
  EXPECT_FALSE(Pauses());
  Sync(milliseconds(11));
  Sync(milliseconds(1));
  EXPECT_TRUE(Pauses());
  world_.scheduler().RunFor(ReadPacer::kHold);
  EXPECT_FALSE(Pauses());
}

TEST_F(Pacer, TwiceWhatIsWrittenIsReadAtFullSpeed) {
  pacer_->PauseAfter(1000 * kMiB);  // while the journal was fast, so it leaves no debt
  Sync(milliseconds(50));
  std::size_t read = 0;
  for (int write = 0; write < 40; ++write) {
    pacer_->OnSegmentWrite(kMiB / 4);
    while (!Pauses()) read += kMiB;
  }
  EXPECT_EQ(read, 20 * kMiB);
}

TEST_F(Pacer, CreditAndPausesAreBounded) {
  pacer_->OnSegmentWrite(1000 * kMiB);
  Sync(milliseconds(50));
  EXPECT_EQ(pacer_->PauseAfter(ReadPacer::kCreditBytesMax), Duration::zero());
  EXPECT_EQ(pacer_->PauseAfter(64 * kMiB), ReadPacer::kPauseMax);
}

TEST_F(Pacer, PausesFollowTheSyncsAndTheBytes) {
  for (int i = 0; i < 100; ++i) Sync(milliseconds(20));
  EXPECT_EQ(std::chrono::round<milliseconds>(pacer_->PauseAfter(kMiB)), milliseconds(40));
  for (int i = 0; i < 100; ++i) Sync(milliseconds(2));
  EXPECT_EQ(std::chrono::round<milliseconds>(pacer_->PauseAfter(kMiB / 4)), milliseconds(1));
  EXPECT_EQ(std::chrono::round<milliseconds>(pacer_->paused()), milliseconds(41));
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
  Sync(std::chrono::seconds(1));
  const Instant began = real.loop().Now();
  EXPECT_EQ(read(kMiB, ReadSpeed::kPaced).value().text().substr(0, 3), "xxx");
  EXPECT_GE(real.loop().Now() - began, ReadPacer::kPauseMax);
  EXPECT_EQ(log_.lines.size(), 1U);
  EXPECT_FALSE(read(2 * kMiB, ReadSpeed::kPaced, Fail(ErrorCode::kCorruption, "damaged")));
}

}  // namespace
}  // namespace kronika::read_pacer_test
