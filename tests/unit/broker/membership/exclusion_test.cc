// Exclusion: when a broker that runs has to end because the others refuse it.
#include "broker/membership/exclusion.h"

#include <gtest/gtest.h>

#include <set>

namespace kronika::broker::exclusion_test {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr BrokerId kSecond{2}, kThird{3};

class ExclusionTest : public testing::Test {
 protected:
  // Refused every 100 ms by each of them; whether it became certain.
  bool RefusedFor(Duration duration, const std::vector<BrokerId>& by) {
    bool certain = false;
    for (const Instant end = now_ + duration; now_ < end; now_ = now_ + milliseconds(100)) {
      for (const BrokerId peer : by) certain = exclusion_.OnRefused(peer, voters_, now_) || certain;
    }
    return certain;
  }

  Instant now_{};
  std::set<BrokerId> heard_;
  std::vector<BrokerId> voters_{BrokerId{1}, kSecond, kThird};
  Exclusion exclusion_{[this](BrokerId peer) { return heard_.contains(peer); }};
};

TEST_F(ExclusionTest, AMajorityThatLastsIsCertain) {
  EXPECT_FALSE(RefusedFor(Exclusion::kLasts, {kSecond, kThird}));
  EXPECT_TRUE(RefusedFor(seconds(1), {kSecond, kThird}));
}

// It may know less than this broker does.
TEST_F(ExclusionTest, ASingleOneOfThreeIsNot) {
  EXPECT_FALSE(RefusedFor(seconds(60), {kSecond}));
}

TEST_F(ExclusionTest, WhoDoesNotVoteDoesNotCount) {
  EXPECT_FALSE(RefusedFor(seconds(60), {kSecond, BrokerId{4}, BrokerId{5}}));
}

TEST_F(ExclusionTest, WhoIsHeardInBetweenBeginsAnew) {
  EXPECT_FALSE(RefusedFor(seconds(4), {kSecond, kThird}));
  heard_ = {kThird};
  EXPECT_FALSE(RefusedFor(seconds(1), {kSecond}));
  heard_ = {};
  EXPECT_FALSE(RefusedFor(seconds(4), {kSecond, kThird}));
  EXPECT_TRUE(RefusedFor(seconds(2), {kSecond, kThird}));
}

TEST_F(ExclusionTest, SoDoesASilence) {
  EXPECT_FALSE(RefusedFor(seconds(4), {kSecond, kThird}));
  now_ = now_ + Exclusion::kSilence + seconds(1);
  EXPECT_FALSE(RefusedFor(seconds(4), {kSecond, kThird}));
}

}  // namespace
}  // namespace kronika::broker::exclusion_test
