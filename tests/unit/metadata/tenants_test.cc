// Quotas and the configs of groups: what the controller takes, and that the store keeps it.
#include <gtest/gtest.h>

#include <cmath>

#include "metadata/configs/share_settings.h"
#include "metadata/controller/alter_configs.h"
#include "metadata/controller/alter_quotas.h"
#include "metadata/image/format_version.h"
#include "metadata/image/rights.h"
#include "metadata/store/codec.h"
#include "metadata/store/store.h"
#include "tests/unit/metadata/world.h"

namespace kronika::metadata::tenants_test {
namespace {

using enum QuotaType;

constexpr auto kSession = "consumer.session.timeout.ms";
constexpr auto kHeartbeat = "consumer.heartbeat.interval.ms";

ConfigChange Set(std::string name, std::string value) {
  return {.name = std::move(name), .value = std::move(value)};
}

class Tenants : public testing::Test {
 protected:
  void Commit(const Records& records) {
    world_.Must(DecodeRecords(AsBytes(EncodeRecords(records))).value());
  }
  std::optional<RefusalCode> Configure(std::string group, std::vector<ConfigChange> changes,
                                       bool replaces_all = false) {
    const AlterRequest request{ConfigScope::kGroup, std::move(group), std::move(changes),
                               replaces_all};
    const AlterPlan plan = AlterConfigs(world_.View(), {&request, 1});
    Commit(plan.records);
    const auto& refusal = plan.refusals.at(0);
    return refusal ? std::optional(refusal->code) : std::nullopt;
  }
  ConfigValues Own(std::string_view group) const {
    const auto own = OwnGroupConfigs(*world_.image, group);
    return {own.begin(), own.end()};
  }
  Status Alter(const std::vector<QuotaSet>& changes) {
    KRONIKA_ASSIGN(const auto records, AlterQuotas(world_.View(), changes));
    Commit(records);
    return {};
  }

  World world_ = World::Registered(1);
};

TEST_F(Tenants, AGroupsConfigsAreSetReplacedAndDeleted) {
  EXPECT_FALSE(Configure("g", {Set(kSession, " 3000"), Set(kHeartbeat, "500")}));
  EXPECT_EQ(Own("g"), (ConfigValues{{kHeartbeat, "500"}, {kSession, "3000"}}));
  EXPECT_FALSE(Configure("g", {Set(kSession, "9000")}, /*replaces_all=*/true));
  EXPECT_EQ(Own("g"), (ConfigValues{{kSession, "9000"}}));
  EXPECT_FALSE(Configure(
      "g", {{kSession, ConfigOperation::kDelete}, {"unknown", ConfigOperation::kDelete}}));
  EXPECT_TRUE(world_.image->group_configs.empty());
}

TEST_F(Tenants, AWrongChangeOfAGroupChangesNothing) {
  for (const ConfigChange& wrong :
       {Set(kSession, "soon"), Set(kSession, "500"), Set("retention.ms", "1"),
        Set("streams.num.standby.replicas", "6"), Set("streams.session.timeout.ms", "5000"),
        ConfigChange{kSession}, ConfigChange{kSession, ConfigOperation::kAppend, "9000"}})
    EXPECT_EQ(Configure("g", {Set(kHeartbeat, "500"), wrong}), RefusalCode::kInvalidConfig);
  for (const std::string& id : {std::string(), std::string("\xff"), std::string(1025, 'g')})
    EXPECT_EQ(Configure(id, {Set(kHeartbeat, "500")}), RefusalCode::kInvalidRequest);
  EXPECT_EQ(Configure("g", {Set(kHeartbeat, "1"), Set(kHeartbeat, "2")}),
            RefusalCode::kInvalidRequest);
  world_.Must({ConfigSet{ConfigScope::kBroker, "", std::string(kRightsConfig), "enforce"}});
  EXPECT_EQ(Configure("g", {Set(kHeartbeat, "500")}), RefusalCode::kGroupDenied);
  EXPECT_TRUE(world_.image->group_configs.empty());
}

TEST_F(Tenants, AShareGroupsConfigsHaveToMakeSense) {
  constexpr auto kStart = "share.auto.offset.reset";
  for (const ConfigChange& wrong :
       {Set(kStart, "none"), Set(kStart, "by_duration:PT"), Set(kStart, "by_duration:P1H"),
        Set(kStart, "by_duration:PT-1S"), Set("kronika.share.filter", "region"),
        Set("kronika.share.ttl.ms", "0"), Set("share.session.timeout.ms", "5000"),
        Set("errors.deadletterqueue.topic.name", "jobs"),
        Set("errors.deadletterqueue.topic.name", "dlq. jobs")})
    EXPECT_EQ(Configure("g", {wrong}), RefusalCode::kInvalidConfig) << wrong.name;
  EXPECT_FALSE(Configure("g", {Set(kStart, "by_duration:P1DT2M0.5S")}));
  EXPECT_EQ(ResolveShareSettings(Own("g"), {}).start.age_ms, 86'520'500);
}

TEST_F(Tenants, AWrongQuotaChangesNothing) {
  const QuotaEntity user{.user = "a"};
  const std::vector<QuotaSet> wrong = {{{user, kProduce}, 0},
                                       {{user, kProduce}, 1.5},
                                       {{user, kFetch}, 1e-9},
                                       {{user, kFetch}, 1e19},
                                       {{user, kRequest}, NAN},
                                       {{user, kMutation}, INFINITY},
                                       {{user, kConnection}, 1},
                                       {{{}, kProduce}, 1},
                                       {{{.ip = ""}, kProduce}, 1},
                                       {{{.ip = "host"}, kConnection}, 1},
                                       {{{.user = "a", .ip = ""}, kConnection}, 1},
                                       {{{.client_id = std::string(1025, 'c')}, kProduce}, 1}};
  for (const QuotaSet& each : wrong)
    EXPECT_FALSE(Alter({{{user, kRequest}, 0.5}, each})) << Describe(each);
  EXPECT_FALSE(Alter(std::vector(kQuotaChangesMax + 1, QuotaSet{{user, kRequest}, 0.5})));
  EXPECT_TRUE(world_.image->quotas.empty());
}

TEST_F(Tenants, NothingIsAppliedBelowTheirVersion) {
  world_ = World::Registered(1, kVersionOfQuotas - 1);
  const QuotaSet quota{{{.user = "a"}, kProduce}, 1};
  EXPECT_FALSE(world_.Apply({quota}));
  EXPECT_FALSE(world_.Apply({ConfigSet{ConfigScope::kGroup, "g", kHeartbeat, "500"}}));
}

TEST_F(Tenants, TheStoreTellsADefaultFromAnAbsentNameAndWritesOnlyChanges) {
  const QuotaKey both{{.user = "a", .client_id = ""}, kProduce};
  ASSERT_TRUE(
      Alter({{both, 1}, {{{.user = "a"}, kProduce}, 2}, {{{.ip = "::1"}, kConnection}, 3}}));
  ASSERT_FALSE(Configure("a/b", {Set(kHeartbeat, "500")}));
  const ImagePtr before = world_.image;
  const Pairs pairs = Dump(*before);
  std::map stored(pairs.begin(), pairs.end());
  const auto loaded = [&] { return LoadImage({stored.begin(), stored.end()}).value(); };
  EXPECT_TRUE(loaded()->SameContent(*before));
  ASSERT_TRUE(Alter({{both}}));
  ASSERT_FALSE(Configure("a/b", {}, /*replaces_all=*/true));
  EXPECT_FALSE(loaded()->SameContent(*world_.image));
  KvBatch batch;
  AddChanges(*before, *world_.image, batch);
  EXPECT_EQ(batch.ops.size(), 3U) << "the state, and two deletions";
  for (const auto& op : batch.ops) {
    if (!op.value) stored.erase(op.key);
  }
  EXPECT_TRUE(loaded()->SameContent(*world_.image));
}

}  // namespace
}  // namespace kronika::metadata::tenants_test
