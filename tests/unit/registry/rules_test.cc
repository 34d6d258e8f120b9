// The registry's safety rules (docs/internals/safety.md), as far as they are pure, and its rights.
#include <gtest/gtest.h>

#include "tests/unit/registry/registry_world.h"

namespace kronika::registry {
namespace {

using metadata::Operation;
using RegistryRules = RegistryWorld;

std::string ReferenceTo(std::string_view name, std::string_view subject) {
  return R"("references":[{"name":")" + std::string(name) + R"(","subject":")" +
         std::string(subject) + R"(","version":1}])";
}

std::string FieldOf(std::string_view type) {
  return R"({"name":"f","type":")" + std::string(type) + R"("})";
}

TEST_F(RegistryRules, AnIdKeepsItsFirstSchema) {
  ASSERT_EQ(Register("a", R"("int")"), 1);
  Append({SchemaKey("b", 1), BodyOf(R"("long")", R"("id":1)")});
  EXPECT_EQ(Get("/subjects/b/versions/1"), "40401");
  EXPECT_EQ(state.unreadable_count(), 1u);
  Set("/mode/c", R"({"mode":"IMPORT"})");
  EXPECT_EQ(Register("c", R"("long")", R"("id":1)"), 42205);
  EXPECT_EQ(Get("/schemas/ids/1/schema"), R"("int")");
}

TEST_F(RegistryRules, TheHighestIdOutlivesHardDeletionAndCompaction) {
  ASSERT_EQ(Register("a", R"("int")"), 1);
  Append({SchemaKey("b", 1), BodyOf(R"("long")", R"("id":40)")});
  DeleteForGood("b");
  Append({R"({"keytype":"NOOP","magic":0})", std::nullopt});
  Compact();
  EXPECT_EQ(Get("/schemas/ids/40"), "40403");
  EXPECT_EQ(Register("c", R"("long")"), 41);
}

TEST_F(RegistryRules, IdsJumpOnceAfterEachChangeOfHistory) {
  ASSERT_EQ(Register("a", R"("int")"), 1);
  topic.id.bytes[0] = 2;  // a restore
  PublishTopic();
  EXPECT_EQ(Register("b", R"("int")"), 1) << "known schemas keep their ids";
  Compact();
  EXPECT_EQ(Register("c", R"("long")"), 1'000'002);
  EXPECT_EQ(Register("d", R"("float")"), 1'000'003);
  // The second recovery has lost what was registered after the first.
  image.generation = Generation{3};
  EXPECT_EQ(Register("e", R"("double")"), 3'000'004);
}

// What was registered after the restore had the ids from 1,000,002 on, and the recovery lost it.
TEST_F(RegistryRules, ARestoreAndARecoveryAreTwoJumps) {
  ASSERT_EQ(Register("a", R"("int")"), 1);
  topic.id.bytes[0] = 2;
  PublishTopic();
  image.generation = Generation{2};
  EXPECT_EQ(Register("b", R"("long")"), 2'000'002);
}

TEST_F(RegistryRules, TheGenerationOfABackupHidesNoRecovery) {
  ASSERT_EQ(Register("a", R"("int")"), 1);
  image.generation = Generation{2};
  ASSERT_EQ(Register("b", R"("long")"), 1'000'002);
  // Restored into a new cluster with the same id, whose first recovery lost the next million.
  topic.id.bytes[0] = 2;
  PublishTopic();
  EXPECT_EQ(Register("c", R"("float")"), 3'000'003);
}

TEST_F(RegistryRules, EachRecoveryThatLosesTheWholeTopicGivesOtherIds) {
  image.generation = Generation{2};
  const auto first = Register("a", R"("int")");
  EXPECT_GT(first, 100'000'000);
  state = State();
  image.generation = Generation{3};
  EXPECT_GE(std::abs(Register("a", R"("float")") - first), 1'000'000);
}

TEST_F(RegistryRules, IdsJumpIfTheLogLacksItsStart) {
  state = State(5);
  EXPECT_EQ(Register("a", R"("int")"), 1'000'001);
  EXPECT_EQ(Register("b", R"("long")"), 1'000'002);
}

TEST_F(RegistryRules, EachSuccessorOfADeletedTopicHasOtherIds) {
  image.name_floors.Set(metadata::NameSlot(metadata::kSchemasTopic), Term{1});
  const auto first = Register("a", R"("int")");
  EXPECT_GT(first, 100'000'000);
  EXPECT_EQ(Register("b", R"("long")"), first + 1);
  state = State();
  topic.id.bytes[0] = 2;
  PublishTopic();
  EXPECT_GE(std::abs(Register("a", R"("float")") - first), 1'000'000);
}

TEST_F(RegistryRules, IdsDoNotWrapAround) {
  Append({SchemaKey("a", INT32_MAX), BodyOf(R"("int")", R"("id":2147483647)")});
  EXPECT_EQ(Register("b", R"("long")"), 42205);
  EXPECT_EQ(Register("a", R"("long")"), 42205);
}

TEST(RegistryFreshness, OnlyWhatCannotChangeIsServedUnconfirmed) {
  const auto of = [](std::string_view target) { return RouteRequest("GET", target)->freshness; };
  EXPECT_EQ(of("/schemas/ids/1"), Freshness::kUnlessHit);
  EXPECT_EQ(of("/subjects/a/versions/1"), Freshness::kUnlessHit);
  for (const auto target : {"/subjects/a/versions/latest", "/subjects/a/versions/-1/schema",
                            "/subjects", "/subjects/a/versions", "/config", "/mode/a"})
    EXPECT_EQ(of(target), Freshness::kConfirmed) << target;
}

TEST_F(RegistryRules, SizesAreBounded) {
  EXPECT_EQ(Register("a", std::string(schema::kSchemaBytesMax + 1, 'x')), 42209);
  const std::string large(300'000, 'x');
  EXPECT_EQ(Register("a", R"("int")", R"("metadata":{"properties":{"k":")" + large + "\"}}"),
            42209);
  EXPECT_EQ(Ask("POST", "/subjects/a/versions", std::string(100'000, '[')), "400");
  std::string zeros;
  for (int i = 0; i < 100'000; ++i) zeros += "0,";
  EXPECT_EQ(Register("a", R"("int")", R"("more":[)" + zeros + "0]"), 400);
  EXPECT_TRUE(ParseMessage(BodyOf('"' + zeros + zeros)));
  EXPECT_EQ(Register(std::string(1025, 's'), R"("int")"), 42208);
  EXPECT_TRUE(log.empty());
}

TEST_F(RegistryRules, NewSchemasStayWithinTheMemoryBudget) {
  EXPECT_EQ(Register("a", R"("int")"), 1);
  schema_bytes_max = state.schema_bytes();
  EXPECT_EQ(Register("b", R"("long")"), 42209);
  EXPECT_EQ(Register("b", R"("int")"), 1) << "a known schema takes no room";
}

TEST_F(RegistryRules, ChainsAndCyclesOfReferencesAreBounded) {
  const auto store = [&](int id, int target) {
    const std::string name = "R" + std::to_string(id), below = "R" + std::to_string(target);
    Append({SchemaKey(name, 1),
            BodyOf(AvroRecord(FieldOf(below), name),
                   R"("id":)" + std::to_string(id) + "," + ReferenceTo(below, below))});
  };
  Append({SchemaKey("R0", 1), BodyOf(AvroRecord("", "R0"), R"("id":0)")});
  for (int id = 1; id <= 101; ++id) store(id, id - 1);
  store(200, 201);
  store(201, 200);
  EXPECT_TRUE(parsed.Stored(state, {.id = 20}));
  EXPECT_TRUE(parsed.Stored(state, {.id = 101}).error().text.contains("100 levels"));
  EXPECT_TRUE(parsed.Stored(state, {.id = 200}).error().text.contains("refers to itself"));
}

TEST_F(RegistryRules, AnUnreadableRecordKeepsItsIdAndVersion) {
  Append({SchemaKey("a", 1), R"({"subject":"a","version":1,"id":12,"schema":"\"in)"});
  Append({"\xff", "junk"});
  EXPECT_EQ(state.unreadable_count(), 2u);
  EXPECT_EQ(Get("/schemas/ids/12"), "40403");
  EXPECT_EQ(Register("a", R"("int")"), 13);
  EXPECT_EQ(Member("version"), "2");
  Set("/mode/b", R"({"mode":"IMPORT"})");
  EXPECT_EQ(Register("b", R"("long")", R"("id":12)"), 42205);
  Append({"\xff", std::nullopt});
  EXPECT_EQ(state.unreadable_count(), 1u);
}

TEST_F(RegistryRules, TheFirstWriteCreatesTheTopic) {
  image.topic_names.Erase(topic.name);
  Register("a", R"("int")");
  EXPECT_EQ(outcome.effect, Outcome::Effect::kCreateTopic);
}

TEST_F(RegistryRules, ABrokerWithoutMetadataAsksForARetry) {
  image.format_version = 0;
  EXPECT_EQ(Register("a", R"("int")"), 503);
}

class RegistryRights : public RegistryWorld {
 protected:
  RegistryRights() {
    Register("common", AvroRecord("", "Common"));
    Register("orders-value", AvroRecord(FieldOf("Common")), ReferenceTo("Common", "common"));
    Register("secret-value", R"("int")");
    image.rights = metadata::RightsMode::kEnforce;
    caller.principal = "User:ann";
  }
  void Allow(Operation operation, std::string topic_name) {
    const bool cluster = topic_name.empty();
    image.acls.Add(
        {.type = cluster ? metadata::ResourceType::kCluster : metadata::ResourceType::kTopic,
         .name = cluster ? "kafka-cluster" : std::move(topic_name),
         .principal = caller.principal,
         .host = "*",
         .operation = operation});
  }
};

TEST_F(RegistryRights, AReaderSeesItsSubjectsAndWhatTheyReference) {
  EXPECT_EQ(Get("/subjects"), "[]");
  EXPECT_EQ(Get("/schemas"), "[]");
  EXPECT_EQ(Get("/schemas/ids/1"), "40301");
  Allow(Operation::kRead, "orders");
  EXPECT_EQ(Get("/subjects"), R"(["orders-value"])");
  for (const auto target : {"/schemas/ids/1", "/schemas/ids/2", "/subjects/common/versions/1"}) {
    Get(target);
    EXPECT_EQ(outcome.reply.status, 200) << target;
  }
  EXPECT_EQ(Get("/schemas/ids/1/subjects"), "[]");
  const std::string guid = schema::FormatGuid(state.FindId({.id = 3})->content->guid);
  for (const std::string& target : std::vector<std::string>{
           "/schemas/ids/3", "/schemas/guids/" + guid, "/subjects/secret-value/versions/1",
           "/subjects/missing/versions/1", "/subjects/common/versions", "/config"})
    EXPECT_EQ(Get(target), "40301") << target;
  EXPECT_EQ(Register("orders-key", R"("int")"), 40301);
}

TEST_F(RegistryRights, AWriterCannotReachOtherSubjectsByReferenceOrAlias) {
  Allow(Operation::kWrite, "orders");
  EXPECT_EQ(Register("orders-key", R"("long")", ReferenceTo("S", "secret-value")), 40301);
  EXPECT_EQ(Register("orders-key", R"("long")"), 4);
  EXPECT_EQ(Ask("DELETE", "/subjects/orders-key"), "40301");
  EXPECT_EQ(Ask("PUT", "/config/orders-key", R"({"compatibility":"NONE"})"), "40301");
  Allow(Operation::kAlterConfigs, "orders");
  EXPECT_EQ(Ask("PUT", "/config/orders-key", R"({"alias":"secret-value"})"), "40301");
  Allow(Operation::kAlterConfigs, "secret");
  Set("/config/orders-key", R"({"alias":"secret-value"})");
  EXPECT_EQ(Get("/subjects/orders-key/versions/1"), "40301");
}

TEST_F(RegistryRights, GlobalSettingsAndImportsNeedTheCluster) {
  Allow(Operation::kAlterConfigs, "orders");
  EXPECT_EQ(Ask("PUT", "/config", R"({"compatibility":"NONE"})"), "40301");
  EXPECT_EQ(Ask("PUT", "/mode/orders-key", R"({"mode":"IMPORT"})"), "40301");
  EXPECT_EQ(Get("/kronika/adoption"), "40301");
  Allow(Operation::kAlterConfigs, "");
  Set("/config", R"({"compatibility":"NONE"})");
  Set("/mode/orders-key", R"({"mode":"IMPORT"})");
}

TEST_F(RegistryRights, AWriterCannotChooseAnIdInImportMode) {
  image.rights = metadata::RightsMode::kOff;
  Set("/mode/orders-key", R"({"mode":"IMPORT"})");
  image.rights = metadata::RightsMode::kEnforce;
  Allow(Operation::kWrite, "orders");
  EXPECT_EQ(Register("orders-key", R"("long")", R"("id":500)"), 40301);
  Allow(Operation::kAlterConfigs, "");
  EXPECT_EQ(Register("orders-key", R"("long")", R"("id":500)"), 500);
}

TEST_F(RegistryRights, ASubjectInAContextTakesTheAclsOfItsTopic) {
  image.rights = metadata::RightsMode::kOff;
  ASSERT_EQ(Register(":.hr:secret-value", R"("long")"), 1);
  Set("/config/:.eu:", R"({"compatibility":"FULL"})");
  image.rights = metadata::RightsMode::kEnforce;
  Allow(Operation::kWrite, "orders");
  Allow(Operation::kAlterConfigs, "orders");
  EXPECT_EQ(Register(":.eu:orders-value", R"("long")"), 1);
  EXPECT_EQ(Get("/contexts"), R"([".",".eu"])");
  EXPECT_EQ(Get("/subjects"), R"([":.eu:orders-value","orders-value"])");
  Get("/subjects/:.eu:orders-value/versions/1");
  EXPECT_EQ(Get("/schemas/guids/" + Member("guid") + "/ids"), R"([{"context":".eu","id":1}])");
  for (const auto target :
       {"/schemas/ids/1?subject=:.hr:", "/contexts/.hr/subjects/secret-value/versions/1",
        "/config/:.eu:", "/contexts/.eu/mode"})
    EXPECT_EQ(Get(target), "40301") << target;
  EXPECT_EQ(Register(":.new:orders-value", R"("long")"), 40301);
  EXPECT_EQ(Register("orders-key", R"("long")", ReferenceTo("S", ":.hr:secret-value")), 40301);
  EXPECT_EQ(Ask("PUT", "/config/orders-key", R"({"alias":":.hr:secret-value"})"), "40301");
  EXPECT_EQ(Ask("PUT", "/config/:.eu:", R"({"compatibility":"NONE"})"), "40301");
  EXPECT_EQ(Ask("DELETE", "/contexts/.eu"), "40301");
  EXPECT_EQ(Ask("PUT", "/config/:.new:orders-value", R"({"normalize":true})"), "40301");
  EXPECT_EQ(Ask("PUT", "/mode/:.new:orders-value", R"({"mode":"READONLY"})"), "40301");
  Set("/config/:.eu:orders-value", R"({"normalize":true})");
  Allow(Operation::kAlterConfigs, "");
  EXPECT_EQ(Register(":.new:orders-value", R"("long")"), 1);
}

TEST_F(RegistryRights, StoredBytesFollowRegistrationsAndDeletions) {
  image.rights = metadata::RightsMode::kOff;
  const std::size_t before = state.schema_bytes();
  Register("one", R"("long")");
  Register("other", R"("long")");
  EXPECT_EQ(state.schema_bytes(), before + 6);
  DeleteForGood("one");
  DeleteForGood("other");
  EXPECT_EQ(state.schema_bytes(), before);
}

TEST_F(RegistryRights, ReportModeNotesTheDenialAndServes) {
  image.rights = metadata::RightsMode::kReport;
  EXPECT_EQ(Get("/subjects/secret-value/versions"), "[1]");
  ASSERT_TRUE(outcome.denial);
  EXPECT_FALSE(outcome.denial->enforced);
  EXPECT_EQ(outcome.denial->resource, "secret");
}

}  // namespace
}  // namespace kronika::registry
