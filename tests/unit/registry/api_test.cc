// The registry's REST API: responses and Confluent's error codes.
#include <gtest/gtest.h>

#include "tests/unit/registry/registry_world.h"

namespace kronika::registry {
namespace {

class RegistryApi : public RegistryWorld {
 protected:
  const std::string empty = AvroRecord("");
  const std::string with_default = AvroRecord(R"({"name":"a","type":"int","default":0})");
  const std::string required = AvroRecord(R"({"name":"a","type":"int"})");
  const std::string outer = AvroRecord(R"({"name":"r","type":"R"})", "Outer");
  const std::string inner_reference =
      R"("references":[{"name":"R","subject":"inner","version":-1}])";
};

TEST_F(RegistryApi, ASchemaHasOneIdInAllSubjects) {
  EXPECT_EQ(Register("a", empty), 1);
  EXPECT_EQ(Register("a", with_default), 2);
  const std::size_t written = log.size();
  EXPECT_EQ(Register("a", " " + empty), 1);
  EXPECT_EQ(log.size(), written);
  EXPECT_EQ(Register("b%2Fc+d", with_default), 2);
  EXPECT_EQ(Get("/subjects/"), R"(["a","b/c+d"])");
  EXPECT_EQ(Get("/subjects?subjectPrefix=:*:b"), R"(["b/c+d"])");
  EXPECT_EQ(Get("/subjects?offset=1&limit=5"), R"(["b/c+d"])");
  EXPECT_EQ(Get("/subjects/a/versions?limit=1"), "[1]");
  EXPECT_EQ(Get("/subjects/:.:a/versions/latest/schema"), with_default);
  EXPECT_EQ(Get("/schemas/ids/2/versions"),
            R"([{"subject":"a","version":2},{"subject":"b/c+d","version":1}])");
  Ask("POST", "/subjects/a", BodyOf(with_default));
  EXPECT_EQ(Member("version"), "2");
  EXPECT_EQ(Get("/schemas/guids/" + Member("guid") + "/ids"), R"([{"context":".","id":2}])");
  EXPECT_EQ(schema::ParseJson(Get("/schemas?latestOnly=true&offset=1"))->items().size(), 1u);
}

TEST_F(RegistryApi, ErrorsHaveConfluentsCodes) {
  Register("a", empty);
  for (const auto& [target, code] : std::vector<std::pair<std::string, std::string>>{
           {"/subjects/x/versions", "40401"},
           {"/subjects/a/versions/2", "40402"},
           {"/subjects/a/versions/0", "42202"},
           {"/subjects/a/versions/4294967297", "42202"},
           {"/schemas/ids/2", "40403"},
           {"/schemas/ids/x", "40403"},
           {"/schemas/guids/x", "40403"},
           {"/config/a", "40408"},
           {"/mode/a", "40409"},
           {"/subjects/:.test:a/versions", "40401"},
           {"/subjects/:*:a/versions", "42208"},
           {"/contexts/a:b/subjects", "400"},
           {"/subjects?offset=-1", "400"},
           {"/associations/resources/-/orders", "404"},
           {"/subjects/a", "405"}})
    EXPECT_EQ(Get(target), code) << target;
  EXPECT_EQ(Ask("POST", "/subjects/a", BodyOf(required)), "40403");
  EXPECT_EQ(Ask("POST", "/subjects/a/versions", "[]"), "422");
  EXPECT_EQ(Ask("POST", "/subjects/a/versions", "{}"), "42201");
  EXPECT_EQ(Register("a", "{"), 42201);
  EXPECT_EQ(Register("a", empty, R"("schemaType":"XML")"), 42201);
  EXPECT_EQ(Register("a", empty, R"("id":9)"), 42207);
  EXPECT_EQ(Register("a%00", empty), 42208);
  EXPECT_EQ(Ask("PUT", "/config", R"({"compatibility":"SOME"})"), "42203");
  EXPECT_EQ(Ask("PUT", "/config", R"({"validateFields":true})"), "42203");
  EXPECT_EQ(Ask("PUT", "/config", R"({"compatibilty":null})"), "42203");
  EXPECT_EQ(Ask("PUT", "/mode", R"({"mode":"SOME"})"), "42204");
}

TEST_F(RegistryApi, EachLevelChecksItsDirectionAndVersions) {
  struct Case {
    std::vector<std::string> history;
    std::string refused_by;
  };
  const Case cases[] = {{{empty, required}, " BACKWARD BACKWARD_TRANSITIVE FULL FULL_TRANSITIVE"},
                        {{required, empty}, " FORWARD FORWARD_TRANSITIVE FULL FULL_TRANSITIVE"},
                        {{empty, with_default, required}, " BACKWARD_TRANSITIVE FULL_TRANSITIVE"},
                        {{required, with_default, empty}, " FORWARD_TRANSITIVE FULL_TRANSITIVE"}};
  int subjects = 0;
  for (const auto& [history, expected] : cases) {
    std::string refused_by;
    for (const std::string level : {"NONE", "BACKWARD", "BACKWARD_TRANSITIVE", "FORWARD",
                                    "FORWARD_TRANSITIVE", "FULL", "FULL_TRANSITIVE"}) {
      const std::string subject = "s" + std::to_string(++subjects);
      Set("/config/" + subject, R"({"compatibility":")" + level + "\"}");
      int last = 0;
      for (const std::string& text : history) last = Register(subject, text);
      if (last == 409) refused_by += " " + level;
    }
    EXPECT_EQ(refused_by, expected);
  }
}

TEST_F(RegistryApi, ARefusalNamesTheFieldAndTheRule) {
  const std::string test = "/compatibility/subjects/a/versions";
  const std::string refused = AvroRecord(R"({"name":"amount","type":"int"})");
  EXPECT_EQ(Ask("POST", test + "/latest", BodyOf(refused)), R"({"is_compatible":true})");
  Register("a", empty);
  EXPECT_EQ(Ask("POST", test + "/1", BodyOf(refused)), R"({"is_compatible":false})");
  EXPECT_EQ(Ask("POST", test + "/2", BodyOf(refused)), "40402");
  Ask("POST", test + "?verbose=true", BodyOf(refused));
  EXPECT_TRUE(Member("messages").contains("amount"));
  EXPECT_EQ(Register("a", refused), 409);
  EXPECT_TRUE(Member("message").contains("amount"));
  EXPECT_TRUE(Member("message").contains("READER_FIELD_MISSING_DEFAULT_VALUE"));
}

TEST_F(RegistryApi, NormalizingIgnoresTheOrderOfProperties) {
  const std::string one = R"({"type":"string","b":"1","a":"2"})";
  const std::string other = R"({"type":"string","a":"2","b":"1"})";
  EXPECT_NE(Register("plain", one), Register("another", other));
  Set("/config", R"({"normalize":true})");
  EXPECT_EQ(Register("normal", one), Register("also-normal", other));
}

TEST_F(RegistryApi, DeletionIsSoftFirst) {
  Register("a", empty);
  Register("a", with_default);
  Set("/config/a", R"({"compatibility":"FULL"})");
  EXPECT_EQ(Ask("DELETE", "/subjects/a/versions/2?permanent=true"), "40407");
  EXPECT_EQ(Ask("DELETE", "/subjects/a/versions/latest"), "2");
  EXPECT_EQ(Ask("DELETE", "/subjects/a/versions/2"), "40406");
  EXPECT_EQ(Get("/subjects/a/versions/2"), "40402");
  EXPECT_EQ(Get("/subjects/a/versions/2/schema?deleted=true"), with_default);
  EXPECT_EQ(Get("/schemas/ids/2/schema"), with_default);
  EXPECT_EQ(Register("a", with_default), 2);
  EXPECT_EQ(Get("/subjects/a/versions?deleted=true"), "[1,3]");
  EXPECT_EQ(Ask("DELETE", "/subjects/a?permanent=true"), "40405");
  EXPECT_EQ(Ask("DELETE", "/subjects/a"), "[1,3]");
  EXPECT_EQ(Ask("DELETE", "/subjects/a"), "40404");
  EXPECT_EQ(Get("/subjects"), "[]");
  EXPECT_EQ(Get("/subjects?deletedOnly=True"), R"(["a"])");
  EXPECT_EQ(Ask("DELETE", "/subjects/a?permanent=true"), "[1,3]");
  EXPECT_EQ(Get("/schemas/ids/1"), "40403");
  EXPECT_EQ(Get("/config/a"), "40408");
  EXPECT_EQ(Register("a", empty), 3);
  Compact();
  EXPECT_EQ(Get("/subjects/a/versions"), "[1]");
}

TEST_F(RegistryApi, AReferencedVersionCannotBeDeleted) {
  EXPECT_EQ(Register("outer", outer, inner_reference), 42201);
  Register("inner", empty);
  EXPECT_EQ(Register("outer", outer, inner_reference), 2);
  EXPECT_EQ(Member("references"), R"([{"name":"R","subject":"inner","version":1}])");
  EXPECT_EQ(Get("/subjects/inner/versions/1/referencedby"), "[2]");
  EXPECT_EQ(Ask("DELETE", "/subjects/inner"), "42206");
  EXPECT_EQ(Ask("DELETE", "/subjects/inner/versions/1"), "42206");
  Ask("DELETE", "/subjects/outer");
  EXPECT_EQ(Ask("DELETE", "/subjects/inner"), "[1]");
  EXPECT_EQ(Ask("DELETE", "/subjects/inner?permanent=true"), "42206");
  Ask("DELETE", "/subjects/outer?permanent=true");
  EXPECT_EQ(Ask("DELETE", "/subjects/inner?permanent=true"), "[1]");
}

TEST_F(RegistryApi, ASubjectsSettingsOverrideTheRegistrys) {
  EXPECT_EQ(Ask("PUT", "/config", R"({"compatibility":"full"})"), R"({"compatibility":"FULL"})");
  Set("/config/a", R"({"normalize":true})");
  EXPECT_EQ(Get("/config/a?defaultToGlobal=true"),
            R"({"compatibilityLevel":"FULL","normalize":true})");
  EXPECT_EQ(Ask("DELETE", "/config/a"), R"({"normalize":true,"compatibilityLevel":"FULL"})");
  Register("a", empty);
  Set("/config/other", R"({"alias":"a"})");
  EXPECT_EQ(Get("/subjects/other/versions"), "[1]");
  Set("/mode", R"({"mode":"READONLY"})");
  EXPECT_EQ(Register("a", empty), 1);
  EXPECT_EQ(Register("a", with_default), 42205);
  EXPECT_EQ(Ask("DELETE", "/subjects/a"), "42205");
  Set("/mode/a", R"({"mode":"READWRITE"})");
  EXPECT_EQ(Register("a", with_default), 2);
  Set("/mode", R"({"mode":"READONLY_OVERRIDE"})");
  EXPECT_EQ(Register("a", required), 42205);
  EXPECT_TRUE(Member("message").contains("global mode (/mode)")) << Member("message");
}

TEST_F(RegistryApi, AnImportKeepsIdsVersionsAndText) {
  Register("old", empty);
  EXPECT_EQ(Register("a", required, R"("id":50)"), 42205);
  EXPECT_EQ(Ask("PUT", "/mode", R"({"mode":"IMPORT"})"), "42205");
  Set("/mode?force=true", R"({"mode":"IMPORT"})");
  EXPECT_EQ(Register("a", required), 42205);
  EXPECT_EQ(Register("a", empty + "\n", R"("id":50,"version":4)"), 50);
  EXPECT_EQ(Register("a", required, R"("id":20,"version":7)"), 20) << "no compatibility check";
  EXPECT_EQ(Register("a", with_default, R"("id":21,"version":7)"), 42205);
  EXPECT_EQ(Get("/schemas/ids/50/schema"), empty + "\n");
  Ask("DELETE", "/mode");
  EXPECT_EQ(Register("a", with_default), 51);
  EXPECT_EQ(Get("/subjects/a/versions"), "[4,7,8]");
}

TEST_F(RegistryApi, ImportedRulesAreServedAndInheritedButNotCreated) {
  const std::string rules = R"({"domainRules":[{"name":"encrypt","type":"ENCRYPT","x":1}]})";
  EXPECT_EQ(Register("a", empty, R"("ruleSet":)" + rules), 42210);
  Set("/mode/a", R"({"mode":"IMPORT"})");
  Register("a", empty, R"("id":1,"ruleSet":)" + rules);
  Ask("DELETE", "/mode/a");
  EXPECT_EQ(Register("a", empty), 1);
  EXPECT_EQ(Register("a", with_default), 2);
  Compact();
  Get("/schemas/ids/2");
  EXPECT_EQ(Member("ruleSet"), rules);
}

TEST_F(RegistryApi, MetadataMakesAVersionAndGroupsVersions) {
  const auto major = [](std::string_view number) {
    return R"("metadata":{"properties":{"major":")" + std::string(number) + "\"}}";
  };
  Set("/config/a", R"({"compatibilityGroup":"major","overrideMetadata":{"sensitive":["k"]}})");
  EXPECT_EQ(Register("a", empty, major("1")), 1);
  EXPECT_EQ(Member("metadata"), R"({"properties":{"major":"1"},"sensitive":["k"]})");
  EXPECT_EQ(Register("a", required), 409) << "it inherits the group";
  EXPECT_EQ(Register("a", required, major("2")), 2);
  EXPECT_EQ(Register("a", "", major("3")), 3);
  EXPECT_EQ(Member("schema"), required);
  Get("/subjects/a/metadata?key=major&value=2");
  EXPECT_EQ(Member("version"), "2");
}

TEST_F(RegistryApi, AnEarlierSchemaCanBecomeTheLatestAgain) {
  Register("a", empty);
  Register("a", with_default);
  EXPECT_EQ(Register("a", empty, R"("version":5)"), 42201);
  EXPECT_EQ(Register("a", empty, R"("version":-1)"), 3);
  EXPECT_EQ(Member("metadata"), R"({"properties":{"confluent:version":"3"}})");
  EXPECT_EQ(Register("a", empty, R"("version":-1)"), 3);
}

TEST_F(RegistryApi, NullClearsASettingAndEveryConfigHasALevel) {
  Register("a", empty);
  Set("/config/s", R"({"alias":"a","compatibilityGroup":"g"})");
  EXPECT_EQ(Get("/config/s"),
            R"({"alias":"a","compatibilityGroup":"g","compatibilityLevel":"BACKWARD"})");
  EXPECT_EQ(Get("/config/s?ownOnly=true"), R"({"alias":"a","compatibilityGroup":"g"})");
  EXPECT_EQ(
      Ask("PUT", "/config/s", R"({"compatibility":"FULL","alias":null,"compatibilityLevel":null})"),
      R"({"compatibilityGroup":"g","compatibility":"FULL"})");
  EXPECT_EQ(Get("/subjects/s/versions"), "40401");
  EXPECT_EQ(Ask("PUT", "/config/s", R"({"compatibility":null,"compatibilityGroup":null})"), "{}");
  EXPECT_EQ(Get("/config/s"), R"({"compatibilityLevel":"BACKWARD"})");
  Set("/config/s", R"({"compatibilityLevel":"FULL"})");
  EXPECT_EQ(Ask("PUT", "/config/s", R"({"compatibilityLevel":null})"), "{}");
  Set("/mode/s", R"({"mode":"READONLY"})");
  EXPECT_EQ(Ask("PUT", "/mode/s", "{}"), "42204");
  Set("/mode/s", R"({"mode":null})");
  EXPECT_EQ(Get("/mode/s"), "40409");
}

TEST_F(RegistryApi, SchemasAreListedByAliasAndByRuleType) {
  Register("a", empty);
  Append({SchemaKey("b", 1),
          BodyOf(R"("int")", R"("id":2,"ruleSet":{"domainRules":[{"type":"CEL"}]})")});
  Set("/config/s", R"({"alias":"a"})");
  const auto listed = [&](const std::string& query) {
    const Json list = schema::ParseJson(Get("/schemas?" + query)).value();
    std::string out;
    for (const Json& each : list.items())
      out += std::string(each["subject"].text()) + ":" + CompactJson(each["aliases"]);
    return out;
  };
  EXPECT_EQ(listed("subjectPrefix=s"), "");
  EXPECT_EQ(listed("subjectPrefix=s&aliases=true"), R"(a:["s"])");
  EXPECT_EQ(listed("ruleType=CEL"), "b:null");
  EXPECT_EQ(listed("ruleType=ENCRYPT"), "");
}

}  // namespace
}  // namespace kronika::registry
