// The state that the records of _schemas add up to, with records as other registries write them.
#include <gtest/gtest.h>

#include "tests/unit/registry/registry_world.h"

namespace kronika::registry {
namespace {

using RegistryState = RegistryWorld;

Record ForeignSchema(std::string_view subject, int version, int id, std::string_view text,
                     std::string_view more = R"("deleted":false)") {
  return {SchemaKey(subject, version),
          BodyOf(text, R"("id":)" + std::to_string(id) + "," + std::string(more))};
}

TEST(SnapshotMap, ACopyDoesNotSeeLaterChanges) {
  SnapshotMap<int, int> map;
  constexpr int kSameBucket = 1 << 15;
  for (const int key : {1, 2, 1 + kSameBucket}) map.Set(key, key);
  const auto copy = map;
  map.Set(1, -1);
  map.Erase(2);
  map.Erase(3);
  EXPECT_EQ(*map.Find(1), -1);
  EXPECT_EQ(*map.Find(1 + kSameBucket), 1 + kSameBucket);
  EXPECT_EQ(map.Find(2), nullptr);
  EXPECT_EQ(map.size(), 2u);
  int sum = 0;
  copy.ForEach([&](int, int value) { sum += value; });
  EXPECT_EQ(sum, 4 + kSameBucket);
}

TEST_F(RegistryState, KeysAndValuesHaveConfluentsForm) {
  ASSERT_EQ(Register("a", R"("string")"), 1);
  Set("/config", R"({"compatibility":"FULL"})");
  Set("/mode/a", R"({"mode":"READWRITE"})");
  Ask("DELETE", "/subjects/a");
  std::string text;
  for (const Record& record : log) {
    if (!record.key.contains("NOOP")) text += record.key + " " + *record.value + "\n";
  }
  // The md5 is that of `printf '"string"' | openssl md5 -binary | base64`.
  EXPECT_EQ(text, R"({"keytype":"SCHEMA","subject":"a","version":1,"magic":1} )"
                  R"({"subject":"a","version":1,"id":1,"md5":"CV1xzxJVa51eMwrVdbPfXQ==",)"
                  R"("schemaType":"AVRO","schema":"\"string\"","deleted":false}
{"keytype":"CONFIG","magic":0} {"compatibilityLevel":"FULL"}
{"keytype":"MODE","subject":"a","magic":0} {"subject":"a","mode":"READWRITE"}
{"keytype":"DELETE_SUBJECT","subject":"a","magic":0} {"subject":"a","version":1}
)");
}

TEST_F(RegistryState, AGuidCoversReferencesMetadataAndRules) {
  Append(ForeignSchema("a", 1, 1, "text",
                       R"("references":[{"name":"n","subject":"s","version":258}],)"
                       R"("metadata":{"properties":{"k":"v","a":"b"},"tags":{"p":["y","x"]}},)"
                       R"("ruleSet":{"domainRules":[{"type":"T","name":"r","disabled":true}]})"));
  Get("/schemas/ids/1");
  // Of `printf 'textns\0\0\1\2\1pxyabkv\1rT\1' | md5sum`.
  EXPECT_EQ(Member("guid"), "cc245d18-ce72-3896-2de7-6705289cb099");
}

TEST_F(RegistryState, AStoredGuidIsKept) {
  Append(ForeignSchema("a", 1, 5, R"("int")", R"("md5":"AAAAAAAAAAAAAAAAAAAAAQ==")"));
  Get("/schemas/guids/00000000-0000-0000-0000-000000000001");
  EXPECT_EQ(Member("id"), "5");
  EXPECT_EQ(Register("b", R"("int")"), 5);
  EXPECT_EQ(Member("guid"), "00000000-0000-0000-0000-000000000001");
}

TEST_F(RegistryState, SubjectsAreDeletedAndClearedByTheirRecords) {
  for (const int version : {1, 2, 3})
    Append(ForeignSchema("a", version, version, "t" + std::to_string(version)));
  Append({R"({"keytype":"DELETE_SUBJECT","subject":"a","magic":0})", R"({"version":2})"});
  EXPECT_EQ(Get("/subjects/a/versions"), "[3]");
  EXPECT_EQ(Get("/subjects/a/versions?deleted=true"), "[1,2,3]");
  Append({R"({"keytype":"CLEAR_SUBJECT","magic":0})", "{}"});
  EXPECT_EQ(Get("/subjects/a/versions?deleted=true"), "[3]");
  EXPECT_EQ(Get("/schemas/ids/1"), "40403");
}

TEST_F(RegistryState, OtherTypesAreCountedAndNotServed) {
  Append(ForeignSchema("a", 1, 1, R"("int")"));
  Append({R"({"keytype":"ASSOC","subject":"b","magic":0})", "{}"});
  Append({R"({"keytype":"NOOP","magic":0})", std::nullopt});
  EXPECT_EQ(state.ignored_count(), 1u);
  EXPECT_EQ(state.unreadable_count(), 0u);
  EXPECT_EQ(Get("/subjects"), R"(["a"])");
}

TEST_F(RegistryState, ATombstoneCoversOtherSpellingsOfItsKey) {
  Append({R"({"keytype":"CONFIG","subject":null,"magic":0})", R"({"compatibilityLevel":"NONE"})"});
  Append({R"({"subject":"a","version":1,"magic":1,"keytype":"SCHEMA"})",
          BodyOf(R"("int")", R"("id":1)")});
  Ask("DELETE", "/config");
  DeleteForGood("a");
  Compact();
  EXPECT_EQ(Get("/config"), R"({"compatibilityLevel":"BACKWARD"})");
  EXPECT_EQ(Get("/subjects?deleted=true"), "[]");
}

TEST_F(RegistryState, AnotherRegistrysTextIsServedUnchangedAndFoundAgain) {
  const std::string spaced = R"({ "fields": [ ], "name": "R", "type": "record" })";
  Append(ForeignSchema("a", 1, 7, spaced));
  EXPECT_EQ(Get("/schemas/ids/7/schema"), spaced);
  EXPECT_EQ(Register("a", AvroRecord("")), 7);
  EXPECT_EQ(log.size(), 1u);
}

TEST_F(RegistryState, AdoptionListsWhatCannotBeServed) {
  topic.configs.clear();
  PublishTopic();
  Append(ForeignSchema("good", 1, 1, R"("int")"));
  EXPECT_EQ(Register("good", R"("int")"), 1) << "producers go on while the registry only reads";
  EXPECT_EQ(Register("new", R"("long")"), 42205);
  Ask("POST", "/kronika/adoption");
  EXPECT_EQ(outcome.effect, Outcome::Effect::kAdoptTopic);

  Append(ForeignSchema("bad", 1, 2, "{"));
  Append(ForeignSchema(":.test:a", 1, 1, R"("long")"));
  Append({R"({"keytype":"CONFIG","magic":0})", R"({"defaultRuleSet":{"domainRules":[{}]}})"});
  Ask("POST", "/kronika/adoption");
  EXPECT_EQ(outcome.effect, Outcome::Effect::kNone);
  EXPECT_EQ(Member("adopted"), "false");
  EXPECT_EQ(Member("problemCount"), "2") << "a context is no problem";
  Get("/kronika/adoption?force=true");
  EXPECT_EQ(outcome.effect, Outcome::Effect::kNone);
  Ask("POST", "/kronika/adoption?force=true");
  EXPECT_EQ(outcome.effect, Outcome::Effect::kAdoptTopic);
}

}  // namespace
}  // namespace kronika::registry
