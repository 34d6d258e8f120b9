// Kafka's log directories in states that a real Kafka is not easily brought into.
// tests/clients/commands/test_import_export.py has the real one.
#include <fcntl.h>

#include "proto/kafka/offset_commit_key.h"
#include "proto/kafka/offset_commit_value.h"
#include "proto/kafka/share_group_metadata_key.h"
#include "proto/kafka/versioned.h"
#include "services/backup/export.h"
#include "services/backup/formats/kafka_metadata.h"
#include "services/backup/formats/kafka_offsets.h"
#include "services/backup/import.h"
#include "tests/unit/cmd/backup_world.h"

namespace kronika::backup {
namespace {

const std::string kSegment = "one/t-0/00000000000000000000.log";

class KafkaFiles : public BackupTest {
 protected:
  void SetUp() override {
    BackupTest::SetUp();
    for (const std::string name : {"one", "two"}) {
      std::filesystem::create_directory(folder_ + "/" + name);
      Put(name + "/meta.properties", "");
    }
  }

  // The partitions of all topics, or the error.
  std::string Import(const ConfigMap& configs = {{"cleanup.policy", "delete"}}) {
    const auto directories = OpenKafkaDirectories({{folder_ + "/one", folder_ + "/two"}});
    if (!directories) return directories.error().text;
    const auto contents = ReadKafka(*directories, {.configs = configs}, *this);
    if (!contents) return contents.error().Describe();
    std::string out;
    for (const StoredTopic& topic : contents->topics) {
      for (const StoredLog& log : topic.partitions) out += "[" + Describe(log) + "]";
    }
    return out;
  }
};

TEST_F(KafkaFiles, PartitionsComeFromSeveralDirectoriesAndNoneMayBeMissing) {
  Write("one/t-0", 0, {Plain(0, "a")});
  Write("one/t-1.0123-delete", 0, {Plain(0, "x")});
  Write("two/t-1.0123-future", 0, {Plain(0, "x")});
  Write("two/t-2", 0, {Plain(0, "c")});
  EXPECT_TRUE(Import().contains("t-1")) << Import();
  Write("two/t-1", 7, {});
  EXPECT_EQ(Import(), "[a@0][][c@0]");
  EXPECT_TRUE(Import({}).contains("--config cleanup.policy"));
}

TEST_F(KafkaFiles, TheReplicaOfTheLastLeaderWinsOverALongerOne) {
  Write("one/t-0", 0, {Plain(0, "xyz", {.leader_epoch = 1})});
  Write("two/t-0", 0, {Plain(0, "a", {.leader_epoch = 2})});
  EXPECT_EQ(Import(), "[a@0]");
  Put("one/t-0/partition.metadata", "version: 0\ntopic_id: " + Uuid{{1}}.ToString());
  Put("two/t-0/partition.metadata", "version: 0\ntopic_id: " + Uuid{{2}}.ToString());
  EXPECT_TRUE(Import().contains("a different topic with this name"));
}

TEST_F(KafkaFiles, TheCheckpointsTellTheStartAndWhatIsInDoubt) {
  Write("one/t-0", 0, {Plain(0, "ab"), Plain(2, "c")});
  Put("one/log-start-offset-checkpoint", "0\n1\nt 0 1\n");
  Put("one/replication-offset-checkpoint", "0\n1\nt 0 2\n");
  EXPECT_EQ(Import(), "[b@1 c@2]");
  EXPECT_TRUE(warnings_.contains("from offset 2 on"));
  Put("one/log-start-offset-checkpoint", "0\n2\nt 0 1\n");
  EXPECT_TRUE(Import().contains("corrupt"));
}

TEST_F(KafkaFiles, OnlyACrashExplainsATornTail) {
  Write("one/t-0", 0, {Plain(0, "a")});
  Put(kSegment, Plain(1, "b").bytes.text().substr(0, 65), std::ios::app);
  EXPECT_EQ(Import(), "[a@0]");
  EXPECT_TRUE(warnings_.contains("last 65 bytes"));
  Put("one/recovery-point-offset-checkpoint", "0\n1\nt 0 2\n");
  EXPECT_TRUE(Import().contains("truncated"));
  Put("one/recovery-point-offset-checkpoint", "");
  Put("one/.kafka_cleanshutdown", "");
  EXPECT_TRUE(Import().contains("truncated"));
}

TEST_F(KafkaFiles, OldFormatsAndHalfReplacedSegmentsAreRefused) {
  Write("one/t-0", 0, {});
  Put(kSegment, std::string(11, '\0') + "\x16" + "crc!\x01" + std::string(17, '\0'));
  EXPECT_TRUE(Import().contains("message format 1"));
  Put(kSegment + ".swap", "");
  EXPECT_TRUE(Import().contains("stop it cleanly"));
}

TEST_F(KafkaFiles, AKafkaThatRunsIsRefused) {
  const Descriptor lock = CreateFile(folder_ + "/two/.lock", Readers::kOwner).value();
  struct flock whole{.l_type = F_WRLCK};
  ASSERT_EQ(::fcntl(lock.get(), F_OFD_SETLK, &whole), 0);
  EXPECT_TRUE(Import().contains("stop it first"));
}

TEST_F(KafkaFiles, AnExportedBatchHasAnEpochAndAProducerThatKafkaCanTake) {
  const Batch exported = ForKafka(Plain(5, "a", {.leader_epoch = 9, .producer_id = 7}));
  EXPECT_EQ(exported.header.leader_epoch, 0);
  EXPECT_GT(exported.header.producer_id, std::int64_t{1} << 62);
  EXPECT_EQ(Describe(Write("t-0", 5, {exported})), "a@5");
  EXPECT_FALSE(ForKafka(Plain(5, "a")).header.has_producer_id());
}

TEST_F(KafkaFiles, AReassignmentChangesTheNumberOfReplicas) {
  const auto list = [](char count) {
    return static_cast<char>(count + 1) + std::string(4 * static_cast<std::size_t>(count), '\0');
  };
  const auto field = [](char tag, const std::string& value) {
    return std::string{tag, static_cast<char>(value.size())} + value;
  };
  // Frame version, type and version; then a partition's number and its topic's id.
  const std::string id(16, 'i');
  const auto about = [&](char type, char partition) {
    return std::string{1, type, 0, 0, 0, 0, partition} + id;
  };
  wal::RecordBuilder builder({});
  for (const std::string& record :
       {std::string{1, 2, 0, 2, 't'} + id, about(3, 0) + list(1), about(3, 1) + list(3),
        about(3, 2) + list(2),
        about(5, 0) + '\3' + field(0, list(1)) + field(2, list(3)) + field(4, list(2)),
        about(5, 1) + '\1' + field(2, list(1)), about(5, 2) + '\1' + field(0, list(1))})
    builder.Add({.value = record});
  Write("one/__cluster_metadata-0", 0, {Parsed(builder.Build())});
  const auto directories = OpenKafkaDirectories({{folder_ + "/one"}}).value();
  const auto read = ReadKafkaMetadata(directories).value().value();
  EXPECT_EQ(read.topics.at("t").replicas,
            (std::map<std::int32_t, std::size_t>{{0, 3}, {1, 1}, {2, 2}}));
}

// Kafka's records of the topic "t" with one partition, and with tiered storage.
Batch MetadataOfTieredTopic() {
  const std::string id(16, 'i');
  wal::RecordBuilder builder({});
  builder.Add({.value = std::string{1, 2, 0, 2, 't'} + id});
  builder.Add({.value = std::string{1, 3, 0, 0, 0, 0, 0} + id + std::string{2, 0, 0, 0, 0}});
  builder.Add({.value = std::string{1, 4, 0, 2, 2, 't', 22} + "remote.storage.enable\5true"});
  return Parsed(builder.Build());
}

TEST_F(KafkaFiles, RecordsThatTheDirectoriesLackAreALoss) {
  Write("one/__cluster_metadata-0", 0, {MetadataOfTieredTopic()});
  Write("one/t-0", 5, {Plain(5, "a")});
  const auto is_incomplete = [&] {
    const auto directories = OpenKafkaDirectories({{folder_ + "/one"}}).value();
    return ReadKafka(directories, {}, *this).value().is_incomplete;
  };
  EXPECT_TRUE(is_incomplete());
  EXPECT_TRUE(warnings_.contains("below offset 5 are at most in Kafka's tiered storage"));
  Put("one/log-start-offset-checkpoint", "0\n1\nt 0 5\n");
  EXPECT_FALSE(is_incomplete());
  Put("one/replication-offset-checkpoint", "0\n1\nt 0 7\n");
  EXPECT_TRUE(is_incomplete());
}

TEST_F(KafkaFiles, ATopicKeepsEverythingUnlessKafkasRetentionIsKnown) {
  Write("one/__cluster_metadata-0", 0, {MetadataOfTieredTopic()});
  Write("one/t-0", 0, {Plain(0, "a")});
  const auto directories = OpenKafkaDirectories({{folder_ + "/one"}}).value();
  const auto retention = [&](const ConfigMap& server_properties) {
    const StoredTopic topic = ReadKafka(directories, {}, *this, server_properties)->topics.at(0);
    return fmt::format("{} {} {}", topic.InForce("cleanup.policy"), topic.InForce("retention.ms"),
                       topic.InForce("retention.bytes"));
  };
  EXPECT_EQ(retention({{"log.retention.hours", "1"}}), "delete 3600000 -1");
  EXPECT_EQ(retention({{"node.id", "1"}}), "delete 604800000 -1");
  EXPECT_EQ(warnings_, "");
  EXPECT_EQ(retention({}), "delete -1 -1");
  EXPECT_TRUE(warnings_.contains("every record is kept"));
}

Batch Offset(std::int64_t at, std::string_view group, std::int64_t offset,
             std::int64_t producer = -1) {
  const Slice key = kafka::EncodeKey(kafka::OffsetCommitKey{.group = group, .topic = "t"});
  const Slice value = kafka::EncodeVersioned(kafka::OffsetCommitValue{.offset = offset}, 4);
  wal::RecordBuilder builder(
      {.base_offset = at, .producer_id = producer, .transactional = producer >= 0});
  builder.Add(
      {.key = key.text(), .value = offset < 0 ? std::nullopt : std::optional(value.text())});
  return Parsed(builder.Build());
}

TEST_F(KafkaFiles, OnlyCommittedOffsetsCount) {
  const StoredLog log =
      Write("offsets", 0,
            {Offset(0, "aborted", 1), Offset(1, "aborted", 2, 7), Marker(2, 7, false),
             Offset(3, "committed", 3, 7), Offset(4, "overtaken", 4, 7), Offset(5, "overtaken", 5),
             Marker(6, 7, true), Offset(7, "open", 6, 8), Offset(8, "removed", 7),
             Offset(9, "removed", -1)});
  KafkaGroups groups;
  ASSERT_TRUE(ReadKafkaOffsets(log, groups, *this));
  std::string told;
  for (const auto& [group, offsets] : groups.committed)
    told += fmt::format("{}={} ", group, offsets.at({"t", 0}).offset);
  EXPECT_EQ(told, "aborted=1 committed=3 overtaken=5 ");
}

TEST_F(KafkaFiles, ShareGroupsAreNamedUnlessTheyWereDeleted) {
  wal::RecordBuilder builder({.base_offset = 0});
  const Slice kept = kafka::EncodeKey(kafka::ShareGroupMetadataKey{.group_id = "kept"});
  const Slice gone = kafka::EncodeKey(kafka::ShareGroupMetadataKey{.group_id = "gone"});
  builder.Add({.key = gone.text(), .value = "epoch"});
  builder.Add({.key = kept.text(), .value = "epoch"});
  builder.Add({.key = gone.text(), .value = std::nullopt});
  KafkaGroups groups;
  ASSERT_TRUE(ReadKafkaOffsets(
      Write("offsets", 0, {Parsed(builder.Build()), Offset(3, "readers", 1)}), groups, *this));
  EXPECT_EQ(groups.share_groups, std::set<std::string>{"kept"});
}

TEST_F(KafkaFiles, AnOffsetShowsAPartitionThatTheDirectoriesLack) {
  const Slice key =
      kafka::EncodeKey(kafka::OffsetCommitKey{.group = "readers", .topic = "t", .partition = 1});
  const Slice value = kafka::EncodeVersioned(kafka::OffsetCommitValue{.offset = 1}, 4);
  Write("one/__consumer_offsets-0", 0,
        {Parsed(wal::RecordBuilder({}).Add({.key = key.text(), .value = value.text()}).Build())});
  Write("one/t-0", 0, {Plain(0, "a")});
  const auto is_incomplete = [&] {
    const auto directories = OpenKafkaDirectories({{folder_ + "/one"}}).value();
    return ReadKafka(directories, {.configs = {{"cleanup.policy", "delete"}}}, *this)
        .value()
        .is_incomplete;
  };
  EXPECT_TRUE(is_incomplete());
  Write("one/t-1", 0, {Plain(0, "a")});
  EXPECT_FALSE(is_incomplete());
}

TEST_F(KafkaFiles, AShareGroupIsALossUnlessGroupsAreSkipped) {
  wal::RecordBuilder builder({.base_offset = 0});
  const Slice key = kafka::EncodeKey(kafka::ShareGroupMetadataKey{.group_id = "workers"});
  builder.Add({.key = key.text(), .value = "epoch"});
  Write("one/__consumer_offsets-0", 0, {Parsed(builder.Build())});
  Write("one/t-0", 0, {Plain(0, "a")});
  const auto directories = OpenKafkaDirectories({{folder_ + "/one"}}).value();
  RestoreChoices choices{.configs = {{"cleanup.policy", "delete"}}};
  EXPECT_TRUE(ReadKafka(directories, choices, *this).value().is_incomplete);
  choices.groups = false;
  EXPECT_FALSE(ReadKafka(directories, choices, *this).value().is_incomplete);
}

}  // namespace
}  // namespace kronika::backup
