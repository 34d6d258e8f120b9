// BrokerLifecycle: when a broker has lost its place in the cluster.
#include "broker/membership/broker_lifecycle.h"

#include "tests/unit/metadata/world.h"

namespace kronika::broker::broker_lifecycle_test {
namespace {

class BrokerLifecycleTest : public testing::Test {
 protected:
  metadata::Image ImageWith(std::uint8_t directory,
                            metadata::BrokerState state = metadata::BrokerState::kServing) const {
    metadata::Image out = *metadata::World::Registered(3).image;
    metadata::Broker broker = *out.FindBroker(self_.broker);
    broker.directory = metadata::TestUuid(directory);
    broker.state = state;
    out.brokers.Set(self_.broker, broker);
    return out;
  }

  metadata::BrokerRegistered self_ = metadata::Registration(2);
  BrokerLifecycle lifecycle_{self_, NullLog(), [](BrokerId) { return false; }};
};

TEST_F(BrokerLifecycleTest, OnlyADirectoryThatWasKnownCanBeReplaced) {
  EXPECT_TRUE(lifecycle_.CheckNotReplaced(ImageWith(92))) << "it waits to take that one's place";
  EXPECT_TRUE(lifecycle_.CheckNotReplaced(ImageWith(2)));
  EXPECT_FALSE(lifecycle_.CheckNotReplaced(ImageWith(93)));
}

TEST_F(BrokerLifecycleTest, OnlyABrokerThatSawItselfLeaveRunsOnWhenDecommissioned) {
  const metadata::Image leaving = ImageWith(2, metadata::BrokerState::kLeaving);
  EXPECT_FALSE(lifecycle_.OnDecommissioned("gone", ImageWith(2), /*registered=*/true));
  EXPECT_FALSE(lifecycle_.OnDecommissioned("gone", leaving, /*registered=*/false));
  EXPECT_FALSE(lifecycle_.decommissioned());
  EXPECT_TRUE(lifecycle_.OnDecommissioned("gone", leaving, /*registered=*/true));
  EXPECT_TRUE(lifecycle_.decommissioned());
}

}  // namespace
}  // namespace kronika::broker::broker_lifecycle_test
