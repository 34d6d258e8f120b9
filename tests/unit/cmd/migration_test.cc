// The judgement of `kronika migrate check`, which restore and import share.
#include <gtest/gtest.h>

#include "services/backup/choose.h"
#include "services/backup/migration/carried_configs.h"
#include "services/backup/migration/source_check.h"
#include "tests/unit/cmd/backup_world.h"

namespace kronika::backup {
namespace {

using MigrationCheck = BackupTest;

std::string OutlineOf(const Differences& differences) {
  std::string out;
  for (const auto& [each, subjects] : differences)
    out +=
        fmt::format("{} {} {};", SeverityName(each.severity), each.kind, fmt::join(subjects, ","));
  return out;
}

std::string OutlineOfCopy(const Contents& contents, const TargetFacts& target = {}) {
  Differences out;
  CheckCopy(contents, target, out);
  return OutlineOf(out);
}

TEST_F(MigrationCheck, GroupsTopicsWithTwoReplicasUnlessTheUserChoseThem) {
  const Contents contents{.topics = {{"a", 2}, {"b", 3}, {"c", 2}, {"imported", -1}}};
  EXPECT_EQ(OutlineOfCopy(contents), "warning replicas a,c;");
  EXPECT_EQ(OutlineOfCopy(contents, {.replication_factor_chosen = true}), "");
}

TEST_F(MigrationCheck, NamesOnlyInheritedConfigsThatDifferInTheTarget) {
  const Contents contents{.topics = {{.name = "a", .inherited = {{"retention.ms", "-1"}}}}};
  EXPECT_EQ(OutlineOfCopy(contents), "note inherited-config a;");
  EXPECT_EQ(OutlineOfCopy(contents, {.defaults = {{"log.retention.ms", "-1"}}}), "");
}

TEST_F(MigrationCheck, NamesTheAclsOfUserGroups) {
  Contents contents;
  contents.settings.acls.insert({.name = "a", .principal = "Group:ops"});
  EXPECT_EQ(OutlineOfCopy(contents, {.enforces_acls = true}), "note group-acl Group:ops;");
}

TEST_F(MigrationCheck, NamesUnenforcedAndRefusedAcls) {
  Contents contents;
  contents.settings.acls.insert({.name = "a", .principal = "User:a", .host = "0:0:0:0:0:0:0:1"});
  EXPECT_EQ(OutlineOfCopy(contents), "warning authorization ;");
  EXPECT_EQ(OutlineOfCopy(contents, {.enforces_acls = true}), "");
  contents.settings.configs[kAllBrokers]["kronika.rights"] = "enforce";
  contents.settings.acls.insert({.name = "a", .principal = "User:b", .host = "localhost"});
  EXPECT_EQ(OutlineOfCopy(contents), "error refused-acl User:b;");
  Differences of_link;
  CheckCopy(contents, {.mirrors = true}, of_link);
  ASSERT_EQ(of_link.size(), 1U);
  EXPECT_TRUE(of_link.begin()->first.text.ends_with("--no-acls"));
}

TEST_F(MigrationCheck, AnEmptyCleanupPolicyKeepsEveryRecord) {
  const ConfigMap empty = {{"cleanup.policy", ""}, {"retention.ms", "5"}};
  const auto chosen = Choose({.topics = {{.name = "a", .configs = empty},
                                         {.name = "b", .inherited = empty},
                                         {.name = "c"}}},
                             {}, *this);
  ASSERT_TRUE(chosen);
  const ConfigMap keeps = {
      {"cleanup.policy", "delete"}, {"retention.bytes", "-1"}, {"retention.ms", "-1"}};
  EXPECT_EQ(chosen->topics[0].configs, keeps);
  EXPECT_EQ(chosen->topics[1].configs, keeps);
  EXPECT_TRUE(chosen->topics[2].configs.empty());
  EXPECT_TRUE(warnings_.starts_with("topics a, b: an empty cleanup.policy")) << warnings_;
}

TEST_F(MigrationCheck, AConfigWithoutAReplacementStopsARestoreUntilItIsOverridden) {
  const Contents contents{.topics = {{.name = "a",
                                      .configs = {{"compression.type", "brotli"},
                                                  {"segment.bytes", "100"},
                                                  {"unclean.leader.election.enable", "true"},
                                                  {"vendor.key", "1"}}}}};
  EXPECT_FALSE(Choose(contents, {}, *this));
  const auto chosen = Choose(contents, {.configs = {{"compression.type", "lz4"}}}, *this);
  ASSERT_TRUE(chosen);
  EXPECT_EQ(chosen->topics[0].configs,
            (ConfigMap{{"compression.type", "lz4"}, {"segment.bytes", "1048576"}}));
}

TEST_F(MigrationCheck, InheritsBrokerConfigsWithKafkasPrecedence) {
  const auto defaults = TopicDefaultsAmong({{"log.retention.hours", "-1"},
                                            {"log.retention.minutes", "2 "},
                                            {"log.message.timestamp.difference.max.ms", "7"},
                                            {"log.message.timestamp.after.max.ms", "8"},
                                            {"message.max.bytes", "9"},
                                            {"min.insync.replicas", "2"}});
  ASSERT_TRUE(defaults);
  StoredTopic topic{.name = "a", .configs = {{"max.message.bytes", "10"}}};
  InheritDefaults(*defaults, topic);
  EXPECT_EQ(topic.inherited, (ConfigMap{{"message.timestamp.after.max.ms", "8"},
                                        {"message.timestamp.before.max.ms", "7"},
                                        {"retention.ms", "120000"}}));
  EXPECT_FALSE(TopicDefaultsAmong({{"log.retention.hours", ""}}));
}

TEST_F(MigrationCheck, CountsDiskAndNamesWhatItCouldNotRead) {
  SourceFacts source{.scram_users = {"app"}, .unread = {{"ACLs", "denied"}}};
  source.contents.topics.push_back(
      {.name = "a", .replication_factor = 5, .partitions = std::vector<StoredLog>(2)});
  source.partition_bytes[{"a", 0}] = 100;
  source.partition_bytes[{"__consumer_offsets", 0}] = 7;
  source.broker_configs[1]["unclean.leader.election.enable"] = "true";
  const MigrationReport report = CheckMigration(source, {});
  EXPECT_EQ(report.disk_bytes, 500);
  EXPECT_EQ(OutlineOf(report.differences),
            "warning refused-config unclean.leader.election.enable;warning unchecked ;warning "
            "unchecked a;warning users app;");
}

}  // namespace
}  // namespace kronika::backup
