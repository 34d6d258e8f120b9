// OutageExchange: what a broker knows of its peer's offline replicas, over a link that may fail.
#include "broker/leadership/outage_exchange.h"

#include <gtest/gtest.h>

#include "base/fake/sim_loop.h"
#include "base/rng.h"

namespace kronika::broker::outage_exchange_test {
namespace {

using std::chrono::seconds;
using Groups = std::vector<GroupId>;

constexpr BrokerId kSick{1};
constexpr BrokerId kPeer{2};

class OutageExchangeTest : public testing::Test {
 protected:
  raft::Calls::Sender SenderOf(BrokerId from) {
    return [this, from](BrokerId to, std::optional<raft::Call> call,
                        std::optional<raft::CallAnswer> answer) {
      if (!is_linked_) return true;
      if (call) sent_bytes_ += call->payload.size();
      loop_.Post([this, from, to, call = std::move(call), answer = std::move(answer)] {
        raft::Calls& calls = to == kSick ? sick_calls_ : peer_calls_;
        if (call) calls.OnCall(from, *call);
        if (answer) calls.OnAnswer(from, *answer);
      });
      return true;
    };
  }
  void Fence(Groups groups) { shards_[1].fenced = std::make_shared<Groups>(std::move(groups)); }
  Groups KnownAfter(Duration time) {
    scheduler_.RunFor(time);
    return known_.contains(kSick) ? known_.at(kSick).fenced : Groups();
  }

  SeededRng rng_{1};
  SimScheduler scheduler_{rng_};
  SimLoop loop_{scheduler_};
  bool is_linked_ = true;
  std::size_t sent_bytes_ = 0;
  std::vector<OutageExchange::ShardOutage> shards_{3};
  Outages own_;
  Outages known_;
  raft::Calls sick_calls_{loop_, 1, SenderOf(kSick)};
  raft::Calls peer_calls_{loop_, 1, SenderOf(kPeer)};
  OutageExchange sick_{{loop_, sick_calls_, kSick, [] { return std::vector{kPeer}; },
                        [this] { return shards_; }, own_}};
  OutageExchange peer_{{loop_, peer_calls_, kPeer, [] { return std::vector{kSick}; },
                        [] { return std::vector<OutageExchange::ShardOutage>(1); }, known_}};
};

TEST_F(OutageExchangeTest, AnOutageIsSentOnceAndAHealthyBrokerSendsNothing) {
  scheduler_.RunFor(seconds(60));
  EXPECT_EQ(sent_bytes_, 0U);
  const Groups many(1000, GroupId{7});
  Fence(many);
  shards_[2].is_silent = true;
  EXPECT_EQ(KnownAfter(seconds(1)), many);
  EXPECT_EQ(known_[kSick].silent_shards, std::vector{2U});
  EXPECT_EQ(own_[kSick].fenced, many);
  sent_bytes_ = 0;
  EXPECT_EQ(KnownAfter(seconds(60)), many);
  EXPECT_LT(sent_bytes_, 300U);
}

TEST_F(OutageExchangeTest, APeerThatMissedAChangeAsksForIt) {
  for (const Groups& groups : {Groups{GroupId{7}}, Groups{GroupId{8}}, Groups()}) {
    is_linked_ = false;
    Fence(groups);
    EXPECT_NE(KnownAfter(seconds(2)), groups);
    is_linked_ = true;
    EXPECT_EQ(KnownAfter(seconds(2)), groups);
  }
}

TEST_F(OutageExchangeTest, ItEndsWithTheConnectionOrInSilence) {
  Fence({GroupId{7}});
  scheduler_.RunFor(seconds(1));
  peer_.OnPeerLost(kSick);
  EXPECT_TRUE(known_.empty());
  EXPECT_FALSE(KnownAfter(seconds(2)).empty());
  is_linked_ = false;
  EXPECT_TRUE(KnownAfter(seconds(11)).empty());
}

}  // namespace
}  // namespace kronika::broker::outage_exchange_test
