// PeerBatchLimits: when a peer is asked, and what is known of one that is away.
#include "broker/membership/peer_batch_limits.h"

#include <gtest/gtest.h>

#include "base/fake/fake_kv.h"
#include "base/fake/sim_loop.h"
#include "base/rng.h"
#include "broker/rpc/operations.h"

namespace kronika::broker {
namespace {

class PeerBatchLimitsTest : public testing::Test {
 protected:
  static constexpr BrokerId kPeer{2};

  void Restart() {
    limits_.emplace(
        PeerBatchLimits::Environment{loop_, kv_, NullLog(), calls_, [this] { return connected_; }});
  }
  void Pass() { scheduler_.RunFor(std::chrono::milliseconds(500)); }
  void Answer(std::uint64_t bytes) {
    calls_.OnAnswer(kPeer, {asked_.back().correlation,
                            Slice::CopyOf(EncodeAbilities({.batch_bytes_max = bytes}))});
    Pass();
  }

  SeededRng rng_{1};
  SimScheduler scheduler_{rng_};
  SimLoop loop_{scheduler_};
  FakeKvStore store_{rng_};
  FakeKv kv_{store_, loop_};
  std::vector<raft::Call> asked_;
  raft::Calls calls_{loop_, 1, [this](BrokerId, auto call, auto) {
                       asked_.push_back(*call);
                       return true;
                     }};
  std::map<BrokerId, std::uint64_t> connected_ = {{kPeer, 7}};
  std::optional<PeerBatchLimits> limits_;
};

TEST_F(PeerBatchLimitsTest, EachProcessIsAskedUntilItAnswers) {
  Restart();
  Pass();
  ASSERT_EQ(asked_.size(), 1U);
  EXPECT_FALSE(DecodePayload<LiveBrokers>(asked_[0].payload.bytes()))
      << "it says nothing of who lives";
  calls_.OnPeerLost(kPeer);
  Pass();
  EXPECT_EQ(limits_->Of(kPeer), std::nullopt);
  Answer(1000);
  EXPECT_EQ(limits_->Of(kPeer), 1000U);
  EXPECT_EQ(asked_.size(), 2U);
  connected_[kPeer] = 8;
  Pass();
  Answer(500);
  EXPECT_EQ(limits_->Of(kPeer), 500U);
}

TEST_F(PeerBatchLimitsTest, OneThatIsAwayCountsWithItsLastAnswerAfterARestart) {
  Restart();
  Pass();
  Answer(1000);
  EXPECT_EQ(*kv_.Get("batch-limit/2"), std::string("\1\2\0\0\0\xe8\3\0\0\0\0\0\0", 13));
  connected_.clear();
  Restart();
  EXPECT_EQ(limits_->Of(kPeer), 1000U);
}

}  // namespace
}  // namespace kronika::broker
