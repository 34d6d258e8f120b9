// Telemetry subscriptions: what the controller takes, whom they match, and how they are stored.
#include <gtest/gtest.h>

#include "metadata/configs/telemetry_subscription.h"
#include "metadata/controller/subscription_planner.h"
#include "metadata/image/format_version.h"
#include "metadata/store/codec.h"
#include "metadata/store/store.h"
#include "tests/unit/metadata/world.h"

namespace kronika::metadata::subscriptions_test {
namespace {

using enum ConfigOperation;

std::optional<RefusalCode> Subscribe(World& world, std::string name, ConfigChange change) {
  const AlterRequest request{ConfigScope::kClientMetrics, std::move(name), {std::move(change)}};
  const AlterPlan plan = AlterConfigs(world.View(), {&request, 1});
  world.Must(DecodeRecords(AsBytes(EncodeRecords(plan.records))).value());
  return plan.refusals.at(0) ? std::optional(plan.refusals.at(0)->code) : std::nullopt;
}

TEST(Subscriptions, ExistWhileAConfigIsSet) {
  World world = World::Registered(1);
  const ImagePtr before = world.image;
  EXPECT_FALSE(Subscribe(world, "s", {"metrics", kSet, "a., b."}));
  EXPECT_FALSE(Subscribe(world, "s", {"metrics", kAppend, "c."}));
  EXPECT_EQ(**world.image->telemetry_subscriptions.Find("s"),
            (ConfigValues{{"metrics", "a.,b.,c."}}));
  EXPECT_FALSE(before->SameContent(*world.image));
  EXPECT_TRUE(LoadImage(Dump(*world.image)).value()->SameContent(*world.image));
  EXPECT_FALSE(Subscribe(world, "s", {"metrics", kDelete, {}}));
  EXPECT_TRUE(before->SameContent(*world.image));
}

TEST(Subscriptions, AreRefusedWithKafkasCodes) {
  World world = World::Registered(1);
  EXPECT_EQ(Subscribe(world, "", {"metrics", kSet, "*"}), RefusalCode::kInvalidRequest);
  EXPECT_EQ(Subscribe(world, "s", {"metric", kSet, "*"}), RefusalCode::kInvalidRequest);
  EXPECT_EQ(Subscribe(world, "s", {"interval.ms", kSet, "99"}), RefusalCode::kInvalidRequest);
  EXPECT_EQ(Subscribe(world, "s", {"interval.ms", kSet, "soon"}), RefusalCode::kInvalidConfig);
  for (const char* match : {"client_id", "client_id=", "user=a", "client_id=(", "client_id=(?!a)"})
    EXPECT_EQ(Subscribe(world, "s", {"match", kSet, match}), RefusalCode::kInvalidConfig) << match;
  EXPECT_TRUE(world.image->telemetry_subscriptions.empty());
  World older = World::Registered(1, kVersionOfTelemetry - 1);
  EXPECT_FALSE(older.Apply({ConfigSet{ConfigScope::kClientMetrics, "s", "metrics", "*"}}));
}

TEST(Subscriptions, AreLimitedInNumber) {
  World world = World::Registered(1);
  for (std::size_t i = 0; i < SubscriptionPlanner::kSubscriptionsMax; ++i)
    ASSERT_FALSE(Subscribe(world, std::to_string(i), {"metrics", kSet, "*"}));
  EXPECT_EQ(Subscribe(world, "more", {"metrics", kSet, "*"}), RefusalCode::kPolicyViolation);
  EXPECT_FALSE(Subscribe(world, "0", {"metrics", kSet, "a."}));
}

TEST(Subscriptions, EveryConditionMustMatchAWholeValue) {
  const ConfigValues configs = {{"match", "client_id = orders-.*,client_software_name=kgo"}};
  const auto subscription = TelemetrySubscription::Parse(configs).value();
  EXPECT_TRUE(subscription.Matches({"", "orders-1", "kgo"}));
  EXPECT_FALSE(subscription.Matches({"", "my-orders-1", "kgo"}));
  EXPECT_FALSE(subscription.Matches({"", "orders-1", "librdkafka"}));
  const std::string long_id = "orders-" + std::string(1024, 'x');
  EXPECT_FALSE(subscription.Matches({"", long_id, "kgo"}));
}

}  // namespace
}  // namespace kronika::metadata::subscriptions_test
