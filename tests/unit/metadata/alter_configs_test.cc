// Configs that change while the cluster runs, and what Kafka's reassignment tool sends to clear
// them.
#include "metadata/controller/alter_configs.h"

#include <gtest/gtest.h>

#include "metadata/configs/live_configs.h"
#include "metadata/image/format_version.h"
#include "tests/unit/metadata/world.h"

namespace kronika::metadata {
namespace {

class AlterConfigsTest : public testing::Test {
 protected:
  AlterConfigsTest() { world_.Create({.name = "t", .partitions = 1}); }

  std::optional<Refusal> Alter(ConfigScope scope, std::string subject,
                               std::vector<ConfigChange> changes) {
    const AlterRequest request{
        .scope = scope, .subject = std::move(subject), .changes = std::move(changes)};
    auto plan = AlterConfigs(world_.View(), {&request, 1});
    decided_ = plan.records.size();
    if (!plan.records.empty()) world_.Must(plan.records);
    return plan.refusals.front();
  }
  // With an empty value, as Kafka's tools send it.
  static ConfigChange Delete(std::string_view name) {
    return {std::string(name), ConfigOperation::kDelete, ""};
  }
  std::int64_t Rate(std::int32_t broker) const {
    return NumberInForce(*world_.image, {broker}, kSendingRate, -1);
  }

  World world_ = World::Registered(3);
  std::size_t decided_ = 0;
};

TEST_F(AlterConfigsTest, ABrokersOwnRateCountsBeforeThatOfAll) {
  const std::string name(kSendingRate);
  EXPECT_FALSE(Alter(ConfigScope::kBroker, "", {{name, ConfigOperation::kSet, "5"}}));
  EXPECT_FALSE(Alter(ConfigScope::kBroker, "2", {{name, ConfigOperation::kSet, "7"}}));
  EXPECT_EQ(Rate(1), 5);
  EXPECT_EQ(Rate(2), 7);
  EXPECT_FALSE(Alter(ConfigScope::kBroker, "2", {Delete(name)}));
  EXPECT_EQ(Rate(2), 5);
  EXPECT_FALSE(Alter(ConfigScope::kBroker, "2", {Delete(name)}));
  EXPECT_EQ(decided_, 0u) << "there is nothing to delete any more";
}

TEST_F(AlterConfigsTest, TheLimitOfDecompressedRecordsWaitsForItsMetadataVersion) {
  const ConfigChange limit{"max.decompressed.message.bytes", ConfigOperation::kSet, "1000"};
  EXPECT_FALSE(Alter(ConfigScope::kTopic, "t", {limit}));
  EXPECT_EQ(ResolveSettings(*world_.image->FindTopic("t"), {}).decompressed_record_bytes_max, 1000);
  world_ = World::Registered(3, kVersionOfRecordLimits - 1);
  world_.Create({.name = "t", .partitions = 1});
  EXPECT_TRUE(Alter(ConfigScope::kTopic, "t", {limit}));
  EXPECT_TRUE(Alter(ConfigScope::kBroker, "", {limit}));
}

TEST_F(AlterConfigsTest, ATopicsConfigsAreSetEditedAndTakenBack) {
  using enum ConfigOperation;
  const auto value = [&](std::string_view name) {
    const std::string* own = world_.image->FindTopic("t")->Config(name);
    return own ? *own : "default";
  };
  const auto alter = [&](std::vector<ConfigChange> changes) {
    return Alter(ConfigScope::kTopic, "t", std::move(changes));
  };
  EXPECT_FALSE(alter({{"retention.ms", kSet, " 1000"}, {"segment.ms", kSet, "7"}}));
  EXPECT_EQ(value("retention.ms"), "1000");
  EXPECT_FALSE(alter({{"retention.ms", kSet, "1000"}}));
  EXPECT_EQ(decided_, 0u) << "it is so already";
  EXPECT_FALSE(alter({{"cleanup.policy", kAppend, "compact"}}));
  EXPECT_EQ(value("cleanup.policy"), "delete,compact") << "to the default";
  EXPECT_FALSE(alter({{"cleanup.policy", kSubtract, "delete"}}));
  EXPECT_EQ(value("cleanup.policy"), "compact");
  EXPECT_TRUE(alter({{"segment.ms", kSet, "9"}, {"segment.ms", kDelete, ""}})) << "named twice";
  EXPECT_TRUE(alter({{"segment.ms", kSet, "9"}, {"retention.ms", kSet, "x"}}));
  EXPECT_EQ(value("segment.ms"), "7") << "all of a request, or nothing";
  EXPECT_FALSE(alter({Delete("segment.ms")}));
  EXPECT_EQ(value("segment.ms"), "default");
}

// As AlterConfigs asks for it.
TEST_F(AlterConfigsTest, WhatIsNotNamedGoesBackWhereAllIsReplaced) {
  using enum ConfigOperation;
  ASSERT_FALSE(
      Alter(ConfigScope::kTopic, "t", {{"retention.ms", kSet, "1000"}, {"segment.ms", kSet, "7"}}));
  ASSERT_FALSE(Alter(ConfigScope::kBroker, "1", {{std::string(kSendingRate), kSet, "5"}}));
  const std::vector<AlterRequest> requests{
      {.scope = ConfigScope::kTopic,
       .subject = "t",
       .changes = {{"segment.ms", kSet, "8"}},
       .replaces_all = true},
      {.scope = ConfigScope::kBroker, .subject = "1", .changes = {}, .replaces_all = true}};
  world_.Must(AlterConfigs(world_.View(), requests).records);
  const std::vector<ConfigValue> left{{"segment.ms", "8"}};
  EXPECT_EQ(world_.image->FindTopic("t")->configs, left);
  EXPECT_EQ(Rate(1), -1);
}

TEST_F(AlterConfigsTest, AnInternalTopicStaysCompacted) {
  using enum ConfigOperation;
  world_.Create({.name = "__consumer_offsets", .configs = {{"cleanup.policy", "compact"}}});
  const auto alter = [&](ConfigChange change) {
    return Alter(ConfigScope::kTopic, "__consumer_offsets", {std::move(change)});
  };
  EXPECT_TRUE(alter({"cleanup.policy", kSet, "delete"}));
  EXPECT_TRUE(alter({"cleanup.policy", kAppend, "delete"}));
  EXPECT_TRUE(alter(Delete("cleanup.policy")));
  EXPECT_FALSE(alter({"segment.bytes", kSet, "10485760"}));
}

// `--verify` and `--cancel` end so, whether or not a throttle was ever set.
TEST_F(AlterConfigsTest, TheReassignmentToolMayClearWhatItKnows) {
  EXPECT_FALSE(Alter(ConfigScope::kBroker, "1",
                     {Delete(kSendingRate), Delete(kReceivingRate),
                      Delete("replica.alter.log.dirs.io.max.bytes.per.second")}));
  EXPECT_FALSE(Alter(ConfigScope::kTopic, "t",
                     {Delete("leader.replication.throttled.replicas"),
                      Delete("follower.replication.throttled.replicas")}));
  EXPECT_EQ(decided_, 0u);
}

// Tools that compare wanted with actual configs see no difference, with an effect or without.
TEST_F(AlterConfigsTest, EveryConfigReadsBackFromWhereItWasSet) {
  using enum ConfigSource;
  for (const ConfigDefinition& config : TopicConfigs()) {
    const std::string name(config.name);
    const std::string value(config.default_value.empty() ? "0:1" : config.default_value);
    const auto expect_from = [&](const std::string& topic, ConfigSource source) {
      const auto all = DescribeTopicConfigs(*world_.image->FindTopic(topic), {},
                                            DynamicTopicDefaults(*world_.image, {1}));
      const auto told = std::ranges::find(all, &config, &DescribedConfig::definition);
      EXPECT_EQ(told->value, value) << name;
      EXPECT_EQ(told->source, source) << name;
    };
    world_.Create({.name = name, .partitions = 1, .configs = {{name, value}}});
    expect_from(name, kDynamicTopic);
    const ConfigChange as_default{std::string(config.synonym), ConfigOperation::kSet, value};
    EXPECT_FALSE(Alter(ConfigScope::kBroker, "", {as_default}));
    expect_from("t", kDynamicDefaultBroker);
    EXPECT_FALSE(Alter(ConfigScope::kBroker, "1", {as_default}));
    expect_from("t", kDynamicBroker);
    EXPECT_FALSE(Alter(ConfigScope::kTopic, "t", {{name, ConfigOperation::kSet, value}}));
    expect_from("t", kDynamicTopic);
    EXPECT_FALSE(Alter(ConfigScope::kTopic, "t", {Delete(name)}));
    expect_from("t", kDynamicBroker);
  }
}

TEST_F(AlterConfigsTest, AValueIsKeptOnlyIfItCanBeReadBack) {
  const auto append = [&](char digit) {
    return Alter(ConfigScope::kTopic, "t",
                 {{"leader.replication.throttled.replicas", ConfigOperation::kAppend,
                   "0:" + std::string(20'000, digit)}});
  };
  EXPECT_FALSE(append('1'));
  const auto refusal = append('2');
  ASSERT_TRUE(refusal);
  EXPECT_TRUE(refusal->text.contains("longer than 32767 bytes"));
  EXPECT_LT(refusal->text.size(), 1000U);
  EXPECT_TRUE(
      world_.Create({.name = "new", .configs = {{std::string(kRestoreConfig), "\xff"}}}).refusal);
}

// Kafka's names for the defaults of topics.
TEST_F(AlterConfigsTest, ABrokersConfigsAreTheDefaultsOfItsTopics) {
  using enum ConfigOperation;
  const ConfigMap node_file{{"retention.ms", "1"}, {"segment.ms", "2"}};
  const auto defaults = [&](std::int32_t broker) {
    return TopicDefaultsInForce(*world_.image, {broker}, node_file);
  };
  const auto set = [&](std::string subject, std::string_view name, ConfigOperation operation,
                       std::string value) {
    return Alter(ConfigScope::kBroker, std::move(subject),
                 {{std::string(name), operation, std::move(value)}});
  };
  EXPECT_FALSE(set("", "log.retention.ms", kSet, "5"));
  EXPECT_FALSE(set("2", "log.retention.ms", kSet, "6"));
  EXPECT_EQ(defaults(1), (ConfigMap{{"retention.ms", "5"}, {"segment.ms", "2"}}));
  EXPECT_EQ(defaults(2).at("retention.ms"), "6");
  const TopicSettings resolved = ResolveSettings(*world_.image->FindTopic("t"), defaults(2));
  EXPECT_EQ(resolved.retention_ms, 6);
  EXPECT_FALSE(set("", "log.cleanup.policy", kAppend, "compact"));
  EXPECT_EQ(defaults(3).at("cleanup.policy"), "delete,compact");
  EXPECT_FALSE(set("", "log.cleaner.backoff.ms", kSet, "7"));
  EXPECT_EQ(SettingsInForce(*world_.image, {1}, {}).cleaner_backoff_ms, 7);
  EXPECT_TRUE(set("", "unclean.leader.election.enable", kSet, "true"));
  EXPECT_TRUE(set("", "log.retention.ms", kSet, "soon"));
  EXPECT_TRUE(set("", "log.retention.hours", kSet, "5"));
}

TEST_F(AlterConfigsTest, OnlyANewTopicIsRestoredAndNothingCleansItMeanwhile) {
  const std::string mark(kRestoreConfig);
  EXPECT_TRUE(Alter(ConfigScope::kTopic, "t", {{mark, ConfigOperation::kSet, "1"}}));
  world_.Create({.name = "new",
                 .partitions = 1,
                 .configs = {{mark, "1"}, {"cleanup.policy", "compact,delete"}}});
  const auto settings = [&] { return ResolveSettings(*world_.image->FindTopic("new"), {}); };
  EXPECT_GE(world_.image->next_producer_id, 1 << 30) << "old producers may still run";
  EXPECT_FALSE(settings().compacts || settings().deletes);
  const AlterRequest all{.scope = ConfigScope::kTopic, .subject = "new", .replaces_all = true};
  world_.Must(AlterConfigs(world_.View(), {&all, 1}).records);
  EXPECT_TRUE(settings().restoring);
  EXPECT_FALSE(Alter(ConfigScope::kTopic, "new", {Delete(mark)}));
  EXPECT_TRUE(!settings().restoring && settings().deletes);
}

TEST_F(AlterConfigsTest, TheRestIsRefusedWithTheWayOut) {
  const auto refused = [&](ConfigScope scope, std::string subject, ConfigChange change) {
    const auto refusal = Alter(scope, std::move(subject), {std::move(change)});
    EXPECT_EQ(decided_, 0u);
    return refusal ? refusal->text : "";
  };
  const auto set = [](std::string_view name, std::string value) {
    return ConfigChange{std::string(name), ConfigOperation::kSet, std::move(value)};
  };
  using enum ConfigScope;
  EXPECT_NE(refused(kBroker, "1", set("num.partitions", "3")).find("broker_defaults"),
            std::string::npos);
  EXPECT_NE(refused(kTopic, "t", set("segment.ms", "soon")), "");
  EXPECT_NE(refused(kTopic, "t", set("segment.m", "3")).find("did you mean segment.ms"),
            std::string::npos);
  EXPECT_NE(refused(kTopic, "t", {"segment.ms", ConfigOperation::kAppend, "5"}), "");
  EXPECT_NE(refused(kTopic, "t", {"segment.ms", ConfigOperation::kSet, std::nullopt}), "");
  EXPECT_NE(refused(kBroker, "1", set("num.partition", "3")).find("did you mean num.partitions"),
            std::string::npos);
  EXPECT_NE(refused(kBroker, "1", set(kSendingRate, "fast")), "");
  EXPECT_NE(refused(kBroker, "9", set(kSendingRate, "5")), "");
  EXPECT_NE(refused(kBroker, "x", set(kSendingRate, "5")), "");
  EXPECT_NE(refused(kTopic, "gone", Delete("leader.replication.throttled.replicas")), "");
  EXPECT_NE(refused(kBroker, "1", set(kDirMoveRate, "-1")), "");
  EXPECT_NE(refused(kBroker, "1", {std::string(kSendingRate), ConfigOperation::kAppend, "5"}), "");
}

}  // namespace
}  // namespace kronika::metadata
