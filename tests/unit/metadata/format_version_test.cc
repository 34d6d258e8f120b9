// How a cluster's metadata version rises, and who is told that he is too old.
#include "metadata/image/format_version.h"

#include <gtest/gtest.h>

#include "metadata/configs/topic_configs.h"
#include "metadata/controller/controller.h"
#include "metadata/image/migration.h"
#include "metadata/store/codec.h"
#include "metadata/store/store.h"
#include "tests/unit/metadata/world.h"

namespace kronika::metadata {
namespace {

ControllerView ViewOf(const World& world, std::map<BrokerId, std::uint32_t> known) {
  ControllerView view = world.View();
  view.known_versions = std::move(known);
  return view;
}

TEST(FormatVersion, RisesWhenEveryRegisteredBrokerKnowsIt) {
  World world = World::Registered(3, 1);
  const auto refused = RaiseFormatVersion(ViewOf(world, {{{1}, 2}, {{2}, 1}}), 2);
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().text,
            "metadata version 2 is not supported by all brokers: broker 2 supports up to version "
            "1: upgrade it; broker 3 has not reported which versions it supports: start it");
  const auto records = RaiseFormatVersion(ViewOf(world, {{{1}, 2}, {{2}, 3}, {{3}, 2}}), 2);
  ASSERT_TRUE(records);
  world.Must(*records);
  EXPECT_EQ(world.image->format_version, 2u);
  EXPECT_TRUE(RaiseFormatVersion(ViewOf(world, {}), 2)->empty()) << "asked again";
  EXPECT_FALSE(RaiseFormatVersion(ViewOf(world, {}), 1)) << "it is never lowered";
}

TEST(FormatVersion, TopicsFromBeforeRetentionKeepEverythingUntilTheyAreTold) {
  World world = World::Registered(3, 1);
  world.Create({.name = "old"});
  world.Create({.name = "limited", .configs = {{"retention.ms", "3600000"}}});
  world.Must({FormatVersionSet{.version = 2}});
  world.Create({.name = "new"});
  const ConfigMap defaults{{"retention.bytes", "1000"}};
  const auto settings = [&](const char* name) {
    return ResolveSettings(*world.image->FindTopic(name), defaults);
  };
  EXPECT_EQ(settings("old").retention_ms, -1);
  EXPECT_EQ(settings("old").retention_bytes, -1);
  EXPECT_EQ(settings("limited").retention_ms, 3'600'000);
  EXPECT_EQ(settings("limited").retention_bytes, -1);
  EXPECT_EQ(settings("new").retention_ms, 604'800'000);
  EXPECT_EQ(settings("new").retention_bytes, 1000);
  for (const auto& described : DescribeTopicConfigs(*world.image->FindTopic("old"), defaults)) {
    if (described.definition->name == "retention.ms") {
      EXPECT_EQ(described.value, "-1");
    }
  }
  const auto loaded = LoadImage(Dump(*world.image));
  ASSERT_TRUE(loaded);
  EXPECT_TRUE((*loaded)->SameContent(*world.image));
  // A config that is taken back brings no default with it.
  world.Must({ConfigSet{
      .scope = ConfigScope::kTopic, .subject = "limited", .name = "retention.ms", .value = {}}});
  EXPECT_EQ(settings("limited").retention_ms, -1);
}

TEST(FormatVersion, WhatNeedsALaterOneNamesTheWayOut) {
  const World world = World::Registered(3, 1);
  EXPECT_TRUE(NeedsFormatVersion(*world.image, 1));
  const auto refused = NeedsFormatVersion(*world.image, 2);
  ASSERT_FALSE(refused);
  EXPECT_NE(refused.error().text.find("`kronika cluster upgrade`"), std::string::npos);
}

TEST(FormatVersion, TheStateLayoutOfTheFirstReleaseIsRead) {
  std::string state = EncodeState(*World(1, 1).image);
  ASSERT_TRUE(state.starts_with("\x08\x02")) << "field 1, the layout";
  state[1] = 1;
  Image image;
  EXPECT_TRUE(DecodeState(AsBytes(state), image));
  EXPECT_EQ(image.format_version, 1u);
}

TEST(FormatVersion, EveryOldOneMigratesTo17WithoutLockoutProtection) {
  for (std::uint32_t version = 1; version < kOldestServedVersion; ++version) {
    World world = World::Registered(3, version);
    EXPECT_TRUE(Migrates(*world.image, MigrationRecords()));
    EXPECT_EQ(DescribeMigration(*world.image).front().starts_with("retention"), version == 1);
    world.Must(MigrationRecords());
    EXPECT_EQ(world.image->format_version, 17u);
    EXPECT_EQ(*world.image->broker_configs.Find(
                  std::pair<std::string, std::string>("", kLockoutProtectionConfig)),
              "false");
    EXPECT_FALSE(Migrates(*world.image, {FormatVersionSet{.version = 18}}));
  }
  EXPECT_FALSE(Migrates(Image(), {FormatVersionSet{.version = 17}})) << "a founding";
}

TEST(FormatVersion, AnImageOfALaterVersionIsRefusedWithTheWayOut) {
  Image later = *World(1).image;
  later.format_version = kFormatVersion + 1;
  const auto loaded = LoadImage(Dump(later));
  ASSERT_FALSE(loaded);
  EXPECT_EQ(loaded.error().code, ErrorCode::kUnsupported);
  EXPECT_NE(loaded.error().text.find("upgrade this broker"), std::string::npos);
}

// Protobuf omits zeros, so both this state and the founding replica of broker 0 are empty messages.
TEST(FormatVersion, BrokerZeroSurvivesEncoding) {
  const Records records{BrokerStateSet{.broker = {0}, .state = BrokerState{}},
                        MembershipWished{.group = kMetadataGroup, .voters = {{.broker = {0}}}}};
  const std::string bytes = EncodeRecords(records);
  EXPECT_EQ(DecodeRecords(AsBytes(bytes)).value(), records);
}

TEST(FormatVersion, AStatementCarriesAbilities) {
  const Records hello{Registration(1)};
  const std::string bytes = EncodeStatement({hello, {7, 1000}});
  EXPECT_EQ(DecodeStatement(AsBytes(bytes))->abilities.metadata_version, 7u);
  EXPECT_EQ(DecodeStatement(AsBytes(bytes))->abilities.batch_bytes_max, 1000u);
}

}  // namespace
}  // namespace kronika::metadata
