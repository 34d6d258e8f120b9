// Room that is held for a full disk.
#include "broker/replicas/ballast.h"

#include <gtest/gtest.h>

#include <set>

#include "base/fake/fake_files.h"
#include "base/fake/sim_loop.h"

namespace kronika::broker {
namespace {

constexpr std::uint64_t kMiB = std::uint64_t{1} << 20;
constexpr std::uint64_t kReserve = 64 * kMiB;

class BallastTest : public testing::Test {
 protected:
  // What it takes of the disk once `free_bytes` were found free.
  std::uint64_t HeldAt(std::uint64_t free_bytes, int seconds = 2) {
    for (int times = 0; times < seconds; ++times) {  // the first look is for what is there
      ballast_->OnFree(free_bytes);
      scheduler_.RunFor(std::chrono::seconds(1));
    }
    return disk_.used_bytes();
  }
  void Restart(std::uint64_t bytes) {
    ballast_ = std::make_unique<Ballast>(files_, NullLog(), bytes, kReserve);
  }

  SeededRng rng_{1};
  SimScheduler scheduler_{rng_};
  SimLoop loop_{scheduler_};
  FakeDisk disk_{rng_};
  FakeFiles files_{disk_, loop_};
  std::unique_ptr<Ballast> ballast_ =
      std::make_unique<Ballast>(files_, NullLog(), Ballast::BytesFor(kReserve), kReserve);
};

TEST_F(BallastTest, IsMadeWhereThereIsRoomAndGivenBackWhereThereIsNone) {
  EXPECT_EQ(HeldAt(79 * kMiB), 0U) << "not at the reserve's expense";
  EXPECT_EQ(HeldAt(80 * kMiB), 8 * kMiB);
  EXPECT_EQ(HeldAt(2 * kMiB), 8 * kMiB);
  EXPECT_EQ(HeldAt(2 * kMiB - 1), 4 * kMiB);
  EXPECT_EQ(HeldAt(0, 10), 4 * kMiB) << "whoever took the first half may still be writing";
  EXPECT_EQ(HeldAt(0, 60), 2 * kMiB);
  EXPECT_EQ(HeldAt(0, 1000), kMiB) << "a rest for the next start";
  EXPECT_EQ(HeldAt(20 * kMiB), kMiB);
  EXPECT_EQ(HeldAt(100 * kMiB), 8 * kMiB);
}

TEST_F(BallastTest, IsFoundAgainAndFollowsTheReserve) {
  ASSERT_EQ(HeldAt(100 * kMiB), 8 * kMiB);
  Restart(8 * kMiB);
  EXPECT_EQ(HeldAt(10 * kMiB), 8 * kMiB) << "it is there";
  Restart(4 * kMiB);
  EXPECT_EQ(HeldAt(100 * kMiB), 4 * kMiB);
  EXPECT_EQ(Ballast::BytesFor(0), 0U);
  EXPECT_EQ(Ballast::BytesFor(std::uint64_t{1} << 40), 64 * kMiB);
}

TEST_F(BallastTest, ZerosAreReplacedWithBytesThatDoNotRepeat) {
  const std::string path(kBallastFile);
  disk_.WriteAll(path, std::string(8 * kMiB, '\0'));
  ASSERT_EQ(HeldAt(100 * kMiB), 8 * kMiB);
  const std::string bytes = disk_.ReadAll(path).value();
  std::set<std::string> samples;
  for (std::size_t at = 0; at < bytes.size(); at += 1024) samples.insert(bytes.substr(at, 8));
  EXPECT_EQ(samples.size(), bytes.size() / 1024);
}

}  // namespace
}  // namespace kronika::broker
