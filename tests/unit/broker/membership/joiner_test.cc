// Who is introduced to the controller by the broker that it speaks to.
#include "broker/membership/joiner.h"

#include <gtest/gtest.h>

#include "base/fake/sim_loop.h"
#include "base/rng.h"
#include "broker/rpc/calls.h"
#include "broker/rpc/peer_calls.h"

namespace kronika::broker {
namespace {

constexpr BrokerId kWithAddress{1}, kLetIn{2}, kNamed{6}, kStranger{7};

class IntroductionTest : public testing::Test {
 protected:
  IntroductionTest() {
    auto image = std::make_shared<metadata::Image>();
    image->brokers.Set(kWithAddress, {.id = kWithAddress, .peer = {"host", 9192}});
    image->brokers.Set(kLetIn, {.id = kLetIn});
    Joiner::ServeStrangers(calls_, {.image = [image] { return image; },
                                    .is_named = [](BrokerId broker) { return broker == kNamed; },
                                    .introduce =
                                        [this](const Slice&, Done<Slice> done) {
                                          ++introduced_;
                                          done(Slice());
                                        }});
  }

  bool IsIntroduced(BrokerId from) {
    introduced_ = 0;
    calls_.OnCall(from, {.kind = std::to_underlying(rpc::Introduce::kKind)});
    return introduced_ == 1;
  }

  SeededRng rng_{1};
  SimScheduler scheduler_{rng_};
  SimLoop loop_{scheduler_};
  raft::Calls calls_{loop_, 1, [](BrokerId, auto, auto) { return true; }};
  int introduced_ = 0;
};

TEST_F(IntroductionTest, OneThatWasLetInSaysWhereItIs) {
  EXPECT_TRUE(IsIntroduced(kLetIn));
  EXPECT_FALSE(IsIntroduced(kWithAddress));
}

// Two directories that join at the same time take each other's hello. The one that the cluster
// waited for must not bring the other one along.
TEST_F(IntroductionTest, AStrangerWaitsForTheOperatorUnlessTheFoundingTextNamesIt) {
  EXPECT_TRUE(IsIntroduced(kNamed));
  EXPECT_FALSE(IsIntroduced(kStranger));
}

}  // namespace
}  // namespace kronika::broker
