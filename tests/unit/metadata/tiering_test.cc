// The configs of tiered storage, adopted and released folders, and their way through the store.
#include "metadata/controller/alter_configs.h"
#include "metadata/image/format_version.h"
#include "metadata/store/store.h"
#include "tests/unit/metadata/world.h"

namespace kronika::metadata {
namespace {

// Its functions return the refusal's text, or "".
struct TieringRulesTest : testing::Test {
  using Given = decltype(TopicRequest::configs);

  ControllerView View() const {
    ControllerView view = world.View();
    view.names_bucket = names_bucket;
    view.topic_defaults = defaults;
    view.caller = {.principal = "User:ann"};
    return view;
  }
  std::string Create(const std::string& name, Given configs) {
    const TopicRequest request{
        .name = name, .id = TestUuid(++topics), .configs = std::move(configs)};
    const auto plan = CreateTopics(View(), {&request, 1});
    world.Must(plan.records);
    return plan.results.front().refusal.value_or(Refusal{}).text;
  }
  // Without a topic it changes the defaults of all brokers.
  std::string Alter(const std::string& topic, const Given& configs) {
    AlterRequest request{topic.empty() ? ConfigScope::kBroker : ConfigScope::kTopic, topic};
    for (const auto& [name, value] : configs)
      request.changes.push_back(
          {name, value ? ConfigOperation::kSet : ConfigOperation::kDelete, value});
    const auto plan = AlterConfigs(View(), {&request, 1});
    world.Must(plan.records);
    return plan.refusals.front().value_or(Refusal{}).text;
  }
  std::string Adopt(const std::string& name, const std::string& origins) {
    return Create(name, {on, {"kronika.restore", "x"}, {"kronika.restore.origins", origins}});
  }
  void Delete(const std::string& name) {
    world.Must({TopicDeleted{world.image->FindTopic(name)->id}});
  }
  RemoteSettings Remote(const std::string& name) const {
    return ResolveSettings(*world.image->FindTopic(name), defaults).remote;
  }

  const Given::value_type on{"remote.storage.enable", "true"};
  const Given::value_type off{"remote.storage.enable", std::nullopt};
  const TopicFolder origin{TestUuid(90), TestUuid(91)};
  World world = World::Registered(1);
  bool names_bucket = true;
  ConfigMap defaults;
  std::uint8_t topics = 10;
};

TEST_F(TieringRulesTest, EnablingNeedsABucket) {
  world = World::Registered(1, kVersionOfTiering - 1);
  EXPECT_FALSE(world.Apply({BucketMarked{{0, 1, 7}}}));
  world.Must({FormatVersionSet{kFormatVersion}});
  names_bucket = false;
  EXPECT_TRUE(Create("t", {on}).contains("needs a bucket"));
  EXPECT_TRUE(Alter("", {on}).contains("needs a bucket"));
  world.Must({BucketMarked{{0, 1, 7}}});
  EXPECT_TRUE(Create("t", {on}).contains("needs a bucket")) << "it was given up";
  EXPECT_TRUE(Alter("", {on}).contains("needs a bucket"));
  names_bucket = true;
  EXPECT_EQ(Create("t", {on}), "");
  names_bucket = false;
  EXPECT_TRUE(Alter("t", {off}).contains("delete.on.disable")) << "its records are still guarded";
  EXPECT_TRUE(Alter("", {{"log.cleanup.policy", "compact"}}).contains("cannot become"));
}

TEST_F(TieringRulesTest, LocalLimitsCountOnlyWhereTieringIsOn) {
  EXPECT_EQ(Create("t", {{"retention.ms", "10"}, {"local.retention.ms", "11"}}), "");
  EXPECT_EQ(Remote("t"), RemoteSettings{.local_retention_ms = 10});
  EXPECT_TRUE(Alter("t", {on}).contains("exceeds"));
  EXPECT_TRUE(Alter("t", {on, {"local.retention.ms", "-1"}}).contains("exceeds"));
  EXPECT_EQ(Alter("t", {on, {"local.retention.ms", "5"}, {"retention.bytes", "9"}}), "");
  EXPECT_EQ(Remote("t"),
            (RemoteSettings{.uploads = true, .local_retention_ms = 5, .local_retention_bytes = 9}));
  EXPECT_TRUE(Alter("t", {{"remote.log.copy.disable", "true"}}).contains("must be -2"));
  EXPECT_EQ(Alter("t", {{"remote.log.copy.disable", "true"}, {"local.retention.ms", "-2"}}), "");
  EXPECT_FALSE(Remote("t").uploads);
}

TEST_F(TieringRulesTest, SwitchingOffNeedsTheTopicsOwnConsent) {
  defaults = {{"remote.log.delete.on.disable", "true"}};
  EXPECT_EQ(Create("t", {on}), "");
  EXPECT_TRUE(Alter("t", {off}).contains("delete.on.disable"));
  EXPECT_EQ(Alter("t", {off, {"remote.log.delete.on.disable", "true"}}), "");
  EXPECT_FALSE(Remote("t").deletes_uploaded) << "another node file may tier it";
  EXPECT_EQ(Alter("t", {{"remote.storage.enable", "false"}}), "");
  EXPECT_TRUE(Remote("t").deletes_uploaded);
  EXPECT_EQ(Alter("", {on}), "");
  EXPECT_EQ(Create("by-default", {}), "");
  EXPECT_TRUE(Alter("", {off}).contains("by-default"));
}

TEST_F(TieringRulesTest, ATieredTopicIsCompactedFromTheStartOrNever) {
  EXPECT_EQ(Create("table", {on, {"cleanup.policy", "compact"}}), "");
  defaults = {{"remote.storage.enable", "true"}};
  EXPECT_EQ(Create("t", {}), "");
  EXPECT_TRUE(Alter("t", {{"cleanup.policy", "delete,compact"}}).contains("cannot become"));
  EXPECT_TRUE(Alter("", {{"log.cleanup.policy", "compact"}}).contains("cannot become"));
}

TEST_F(TieringRulesTest, InternalTopicsAreNeverTiered) {
  defaults = {{"remote.storage.enable", "true"}};
  EXPECT_EQ(Create("__consumer_offsets", {{"cleanup.policy", "compact"}}), "");
  EXPECT_FALSE(Remote("__consumer_offsets").uploads);
  EXPECT_TRUE(Alter("__consumer_offsets", {on}).contains("internal"));
}

TEST_F(TieringRulesTest, AFolderIsAdoptedByOneTopicAtItsCreation) {
  const Given::value_type origins{"kronika.restore.origins", origin.ToString()};
  EXPECT_TRUE(Create("t", {origins}).contains("only when a restore"));
  EXPECT_TRUE(Adopt("t", "../x").contains("must be a list"));
  EXPECT_TRUE(
      Adopt("t", TopicFolder{world.image->cluster, TestUuid(9)}.ToString()).contains("own"));
  EXPECT_EQ(Adopt("t", origin.ToString()), "");
  const TopicPtr topic = world.image->FindTopic("t");
  EXPECT_EQ(topic->origins, std::vector{origin});
  EXPECT_EQ(topic->Config(kRestoreOriginsConfig), nullptr);
  EXPECT_FALSE(Remote("t").uploads);
  EXPECT_TRUE(Alter("t", {origins}).contains("only when a restore"));
  world.Must({TopicHidden{topic->id}});
  EXPECT_TRUE(world.image->released.empty());
  EXPECT_TRUE(Adopt("u", origin.ToString()).contains("another topic"));
}

TEST_F(TieringRulesTest, AdoptingNeedsAlterOnTheCluster) {
  Acl acl{.type = kClusterResource.type,
          .name = std::string(kClusterResource.name),
          .principal = "User:ann",
          .host = "*",
          .operation = Operation::kCreate,
          .permission = Permission::kAllow};
  world.Must(
      {AclAdded{acl}, ConfigSet{ConfigScope::kBroker, "", std::string(kRightsConfig), "enforce"}});
  EXPECT_EQ(Adopt("t", origin.ToString()), "Authorization failed.");
  acl.operation = Operation::kAlter;
  world.Must({AclAdded{acl}});
  EXPECT_EQ(Adopt("t", origin.ToString()), "");
}

TEST_F(TieringRulesTest, AReleasedFolderCanBeAdoptedAgainUntilItsClusterIsClaimed) {
  EXPECT_EQ(Adopt("t", origin.ToString()), "");
  Delete("t");
  EXPECT_TRUE(world.image->released.empty());
  EXPECT_EQ(Adopt("t", origin.ToString()), "");
  EXPECT_TRUE(world.image->released.empty());
  world.Must({BucketClaimed{{1, 2, 3}, {origin.cluster}}});
  Delete("t");
  EXPECT_EQ(world.image->released.size(), 2U);
  EXPECT_TRUE(Adopt("t", origin.ToString()).contains("being removed"));
}

TEST_F(TieringRulesTest, TheStoreKeepsMarksClaimsAndFolders) {
  EXPECT_EQ(Adopt("t", origin.ToString()), "");
  world.Must({BucketClaimed{{1, 2, 3}, {origin.cluster}}, BucketMarked{{1, 3, 4}}});
  EXPECT_EQ(Create("gone", {}), "");
  Delete("gone");
  EXPECT_TRUE(LoadImage(Dump(*world.image)).value()->SameContent(*world.image));
}

}  // namespace
}  // namespace kronika::metadata
