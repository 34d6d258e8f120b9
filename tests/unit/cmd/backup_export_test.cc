// What an export demands of Kafka's retention, and the files with the groups' offsets.
// tests/clients/commands/test_import_export.py applies them to a real Kafka.
#include "services/backup/rollback/export_offsets.h"
#include "services/backup/rollback/export_retention.h"
#include "tests/unit/cmd/backup_world.h"

namespace kronika::backup {
namespace {

StoredTopic ExportedTopic(ConfigMap configs) {
  return {.name = "t",
          .configs = std::move(configs),
          .inherited = {{"cleanup.policy", "delete"},
                        {"delete.retention.ms", "50"},
                        {"min.compaction.lag.ms", "0"},
                        {"retention.bytes", "-1"},
                        {"retention.ms", "100"}}};
}

ConfigMap KafkaRetention(const std::string& policy, const std::string& ms) {
  return {{"cleanup.policy", policy}, {"retention.bytes", "-1"}, {"retention.ms", ms}};
}

TEST(ExportRetention, KafkasDefaultsAreNotKnownToKeepAnything) {
  EXPECT_EQ(MissingRetentionConfigs(ExportedTopic({}), {}), KafkaRetention("delete", "100"));
  EXPECT_EQ(MissingRetentionConfigs(ExportedTopic({{"cleanup.policy", "compact"}}), {}),
            (ConfigMap{{"cleanup.policy", "compact"}, {"delete.retention.ms", "50"}}));
}

TEST(ExportRetention, ALimitMustBeAtLeastTheSources) {
  for (const char* enough : {"100", "101", "-1"})
    EXPECT_EQ(MissingRetentionConfigs(ExportedTopic({}), KafkaRetention("delete", enough)),
              ConfigMap());
  EXPECT_EQ(MissingRetentionConfigs(ExportedTopic({}), KafkaRetention("delete", "99")),
            (ConfigMap{{"retention.ms", "100"}}));
  EXPECT_EQ(MissingRetentionConfigs(ExportedTopic({{"retention.ms", "-1"}}),
                                    KafkaRetention("delete", "1000")),
            (ConfigMap{{"retention.ms", "-1"}}));
}

TEST(ExportRetention, APolicyMustNotDeleteMore) {
  const StoredTopic compacted = ExportedTopic({{"cleanup.policy", "compact"}});
  EXPECT_EQ(MissingRetentionConfigs(compacted, KafkaRetention("delete", "-1")), ConfigMap());
  for (const char* policy : {"delete", "compact,delete"})
    EXPECT_EQ(MissingRetentionConfigs(compacted, KafkaRetention(policy, "100")),
              (ConfigMap{{"cleanup.policy", "compact"}, {"delete.retention.ms", "50"}}));
  EXPECT_EQ(MissingRetentionConfigs(ExportedTopic({}), KafkaRetention("compact", "-1")),
            (ConfigMap{{"cleanup.policy", "delete"}}));
  EXPECT_EQ(MissingRetentionConfigs(ExportedTopic({}), {{"cleanup.policy", ""}}), ConfigMap());
}

TEST(ExportRetention, TheCommandHasAListInBrackets) {
  EXPECT_TRUE(MissingRetentionText("t", KafkaRetention("compact,delete", "5"))
                  .contains("--topic t --add-config "
                            "'cleanup.policy=[compact,delete],retention.bytes=-1,retention.ms=5'"));
}

using ExportOffsets = BackupTest;

TEST_F(ExportOffsets, WithoutGroupsNothingIsWritten) {
  EXPECT_TRUE(WriteOffsetFiles({}, folder_).value().empty());
  EXPECT_TRUE(ListNames(folder_).value().empty());
}

TEST_F(ExportOffsets, EveryGroupIsInAFileAndItsIdIsQuoted) {
  Contents contents{.taken_ms = 7};
  contents.groups["a"][{"t", 0}].offset = 3;
  contents.groups["b's, c"][{"t", 1}].offset = 4;
  contents.groups["d\ne"][{"t", 0}].offset = 5;
  contents.share_groups["$f"][{"t", 1}].offset = 6;
  const std::string stem = folder_ + "/kronika-offsets-7";
  const std::vector<std::string> commands = {
      "kafka-consumer-groups.sh --bootstrap-server HOST:PORT --reset-offsets --from-file '" + stem +
          ".csv' --group='a' --group='b'\"'\"'s, c' --execute",
      "sh '" + stem + ".sh' -b HOST:PORT"};
  EXPECT_EQ(WriteOffsetFiles(contents, folder_).value(), commands);
  EXPECT_EQ(ReadText(stem + ".csv", 1000).value(), "a,t,0,3\n\"b's, c\",t,1,4\n");
  EXPECT_EQ(ReadText(stem + ".sh", 1000).value(),
            "set -e\n"
            "kronika group reset-offsets 'd\ne' --topic=t:0 --to-offset 5 \"$@\"\n"
            "kronika group reset-offsets '$f' --share --topic=t:1 --to-offset 6 \"$@\"\n");
}

}  // namespace
}  // namespace kronika::backup
