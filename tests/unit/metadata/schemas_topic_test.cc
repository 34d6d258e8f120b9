// The schema registry's mark, the lineage of its topic, and the configs of schema validation.
#include "metadata/configs/schemas_topic.h"

#include <gtest/gtest.h>

#include "metadata/configs/topic_configs.h"
#include "metadata/configs/validation_settings.h"
#include "metadata/controller/alter_configs.h"
#include "tests/unit/metadata/world.h"

namespace kronika::metadata {
namespace {

class SchemasTopic : public testing::Test {
 protected:
  static TopicRequest Marked() {
    return {.name = "_schemas",
            .partitions = 1,
            .configs = {{"cleanup.policy", "compact"}, {"kronika.schema.registry", "true"}}};
  }
  std::optional<Refusal> Set(std::string name, std::string value, std::string topic = "_schemas",
                             bool replaces_all = false) {
    const AlterRequest request{
        .scope = ConfigScope::kTopic,
        .subject = std::move(topic),
        .changes = {{std::move(name), ConfigOperation::kSet, std::move(value)}},
        .replaces_all = replaces_all};
    const auto plan = AlterConfigs(world_.View(), {&request, 1});
    if (!plan.records.empty()) world_.Must(plan.records);
    return plan.refusals.front();
  }
  bool MayDelete(DeleteIntent intent = DeleteIntent::kDelete) {
    const DeleteRequest request{.name = "_schemas", .intent = intent, .new_name = "other"};
    return !DeleteTopics(world_.View(), {&request, 1}).results.front().refusal;
  }
  bool MayGrow() {
    const TopicRequest request{.name = "_schemas", .partitions = 2};
    return !CreatePartitions(world_.View(), {&request, 1}).results.front().refusal;
  }
  SchemasTopicState State() const { return StateOfSchemasTopic(*world_.image); }
  Topic Current() const { return *world_.image->FindTopic(kSchemasTopic); }

  World world_ = World::Registered(3);
};

TEST_F(SchemasTopic, OnlyACompactedSchemasTopicOfOnePartitionGetsTheMark) {
  std::vector<TopicRequest> wrong(3, Marked());
  wrong[0].name = "schemas";
  wrong[1].partitions = 2;
  wrong[2].configs.erase(wrong[2].configs.begin());
  for (const TopicRequest& request : wrong) EXPECT_TRUE(world_.Create(request).refusal);
  EXPECT_EQ(State(), SchemasTopicState::kMissing);
  ASSERT_FALSE(world_.Create({.name = "_schemas", .partitions = 1}).refusal);
  EXPECT_EQ(State(), SchemasTopicState::kForeign);
  EXPECT_TRUE(Set("kronika.schema.registry", "true"));
  EXPECT_FALSE(Set("cleanup.policy", "compact"));
  EXPECT_FALSE(Set("kronika.schema.registry", "true"));
  EXPECT_EQ(State(), SchemasTopicState::kWritable);
}

TEST_F(SchemasTopic, R7TheMarkedTopicKeepsItsShape) {
  ASSERT_FALSE(world_.Create(Marked()).refusal);
  EXPECT_TRUE(ResolveSettings(Current(), {}).owned_by_registry);
  EXPECT_FALSE(ResolveSettings(Current(), {}).deletes) << "DeleteRecords goes by this";
  EXPECT_TRUE(Set("cleanup.policy", "compact,delete"));
  EXPECT_TRUE(Set("confluent.value.schema.validation", "true"));
  EXPECT_FALSE(MayDelete());
  EXPECT_FALSE(MayDelete(DeleteIntent::kRename));
  EXPECT_FALSE(MayGrow());
  EXPECT_FALSE(Set("cleanup.policy", "compact", "_schemas", /*replaces_all=*/true));
  EXPECT_EQ(State(), SchemasTopicState::kWritable) << "leaving the mark out does not remove it";
  EXPECT_FALSE(Set("kronika.schema.registry", "false"));
  EXPECT_TRUE(MayDelete());
  EXPECT_TRUE(MayDelete(DeleteIntent::kRename));
  EXPECT_TRUE(MayGrow());
}

TEST_F(SchemasTopic, TheMarkTakesEffectWhenARestoreOrMirrorEnds) {
  TopicRequest request = Marked();
  request.configs.emplace_back(kRestoreConfig, "x");
  ASSERT_FALSE(world_.Create(request).refusal);
  EXPECT_EQ(State(), SchemasTopicState::kRestoring);
  EXPECT_TRUE(MayDelete());
  world_.Must(
      {ConfigSet{ConfigScope::kTopic, "_schemas", std::string(kRestoreConfig), std::nullopt}});
  Topic topic = Current();
  EXPECT_TRUE(IsOwnedByRegistry(topic));
  topic.mirror = TopicMirror{};
  EXPECT_FALSE(IsOwnedByRegistry(topic));
  topic.mirror->state = MirrorState::kFailedOver;
  EXPECT_TRUE(IsOwnedByRegistry(topic));
}

TEST_F(SchemasTopic, R3TheLineageChangesWheneverRecordsMayBeLost) {
  ASSERT_FALSE(world_.Create(Marked()).refusal);
  const Image& image = *world_.image;
  const Topic topic = Current();
  const std::string stored = SchemasLineage(image, topic);
  EXPECT_FALSE(MayHaveLostSchemas(image, topic, stored));
  EXPECT_FALSE(MayHaveLostSchemas(image, topic, ""));
  Image recovered = image;
  ++recovered.generation.value;
  Topic restored = topic;
  restored.id = TestUuid(9);
  Topic failed_over = topic;
  failed_over.mirror = TopicMirror{.state = MirrorState::kFailedOver};
  EXPECT_TRUE(MayHaveLostSchemas(image, restored, stored));
  for (const std::string& lineage : {stored, std::string()}) {
    EXPECT_TRUE(MayHaveLostSchemas(recovered, topic, lineage));
    EXPECT_TRUE(MayHaveLostSchemas(image, failed_over, lineage));
  }
}

TEST_F(SchemasTopic, ValidationConfigsResolve) {
  world_.Create({.name = "t", .partitions = 1});
  const auto resolved = [&] {
    return ResolveSettings(*world_.image->FindTopic("t"), {}).validation;
  };
  EXPECT_FALSE(Set("kronika.schema.validation.level", "payload", "t"));
  EXPECT_EQ(resolved(), nullptr);
  EXPECT_FALSE(Set("confluent.key.schema.validation", "TRUE", "t"));
  EXPECT_TRUE(resolved()->key.enabled && !resolved()->value.enabled);
  EXPECT_TRUE(resolved()->decodes_payloads && resolved()->rejects);
  const std::string package = "io.confluent.kafka.serializers.subject.";
  EXPECT_TRUE(Set("confluent.key.subject.name.strategy", "com.example.Own", "t"));
  EXPECT_FALSE(
      Set("confluent.key.subject.name.strategy", package + "TopicRecordNameStrategy", "t"));
  EXPECT_FALSE(Set("confluent.value.subject.name.strategy", package + "RecordNameStrategy", "t"));
  EXPECT_FALSE(Set("kronika.schema.validation.action", "count", "t"));
  EXPECT_EQ(resolved()->key.strategy, SubjectStrategy::kTopicRecordName);
  EXPECT_EQ(resolved()->value.strategy, SubjectStrategy::kRecordName);
  EXPECT_FALSE(resolved()->rejects);
}

}  // namespace
}  // namespace kronika::metadata
