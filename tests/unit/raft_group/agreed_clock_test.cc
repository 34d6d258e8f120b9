// The clock that entries are dated by.
#include "raft/agreed_clock.h"

#include <gtest/gtest.h>

#include "base/fake/sim_loop.h"
#include "base/rng.h"

namespace kronika::raft {
namespace {

constexpr std::int64_t kHourMs = 3600 * 1000;

class AgreedClockTest : public testing::Test {
 protected:
  // How far the clock is from the right time, when others are so far from it.
  std::int64_t WrongBy(const std::vector<std::int64_t>& others, bool confirmed = false) {
    std::vector<PeerClock> peers;
    for (const std::int64_t wrong : others)
      peers.push_back({clock_.OffsetOf(right_.WallNowMs()) + wrong, confirmed});
    clock_.Look(peers);
    return clock_.NowMs() - right_.WallNowMs();
  }

  SeededRng rng_{1};
  SimScheduler scheduler_{rng_};
  SimLoop right_{scheduler_};
  SimLoop loop_{scheduler_};
  AgreedClock clock_{loop_};
};

TEST_F(AgreedClockTest, MostClocksAreRight) {
  loop_.SetWallClockOffsetMs(20'000);
  EXPECT_EQ(WrongBy({0, 5}), 20'000) << "nearly the same: the own one";
  loop_.SetWallClockOffsetMs(24 * kHourMs);
  EXPECT_EQ(clock_.NowMs(), right_.WallNowMs() + 5) << "at once, before anybody is asked";
  EXPECT_EQ(WrongBy({0, 5}), 5);
  EXPECT_EQ(WrongBy({0}), 5) << "two that differ: what was agreed before";
  loop_.SetWallClockOffsetMs(0);
  EXPECT_EQ(WrongBy({-24 * kHourMs, 0}), 0) << "another one's is wrong";
}

TEST_F(AgreedClockTest, AloneTheOwnOneCounts) {
  loop_.SetWallClockOffsetMs(kHourMs);
  EXPECT_EQ(WrongBy({}), kHourMs);
  EXPECT_EQ(WrongBy({0}), kHourMs);
}

// Found by mixed seed 506: retention deleted such a leader's records too early.
TEST_F(AgreedClockTest, ABrokerThatStartsBesideOnePeerTakesOverItsAgreement) {
  loop_.SetWallClockOffsetMs(-kHourMs);
  EXPECT_EQ(WrongBy({0}), -kHourMs) << "the peer has seen no agreement either";
  EXPECT_FALSE(clock_.IsConfirmed(loop_.WallNowMs()));
  EXPECT_EQ(WrongBy({0}, /*confirmed=*/true), 0);
  EXPECT_FALSE(clock_.IsConfirmed(loop_.WallNowMs()));
  EXPECT_TRUE(clock_.IsConfirmed(right_.WallNowMs()));
  EXPECT_EQ(WrongBy({5 * kHourMs}, /*confirmed=*/true), 0) << "it has an agreement now";
}

}  // namespace
}  // namespace kronika::raft
