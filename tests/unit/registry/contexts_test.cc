// Subjects in named contexts. Ids, names and error codes are those that Confluent Schema Registry
// 8.3.1 gives.
#include <fmt/format.h>
#include <gtest/gtest.h>

#include "services/registry/view.h"
#include "tests/unit/registry/registry_world.h"

namespace kronika::registry {
namespace {

class RegistryContexts : public RegistryWorld {
 protected:
  static std::string NeedsPart(std::string_view subject) {
    return fmt::format(R"("references":[{{"name":"Part","subject":"{}","version":1}}])", subject);
  }
  static std::string Fixed(int size) {
    return fmt::format(R"({{"type":"fixed","name":"Part","size":{}}})", size);
  }

  const std::string whole = AvroRecord(R"({"name":"p","type":"Part"})");
};

TEST_F(RegistryContexts, EachHasItsOwnIdsAndLists) {
  EXPECT_EQ(Register("x", Fixed(1)), 1);
  EXPECT_EQ(Register(":.b:x", Fixed(2)), 1);
  Ask("POST", "/contexts/b/subjects/y/versions", BodyOf(Fixed(1)));
  EXPECT_EQ(Member("id"), "2");
  EXPECT_EQ(Get("/schemas/guids/" + Member("guid") + "/ids"),
            R"([{"context":".","id":1},{"context":".b","id":2}])");
  EXPECT_EQ(Register(":.b-1:y", Fixed(3)), 1);
  EXPECT_EQ(Register(":.:z", Fixed(4)), 2);
  EXPECT_EQ(Get("/contexts"), R"([".",".b",".b-1"])");
  EXPECT_EQ(Get("/contexts?contextPrefix=.b&limit=1"), R"([".b"])");
  EXPECT_EQ(Get("/subjects"), R"([":.b-1:y",":.b:x",":.b:y","x","z"])");
  EXPECT_EQ(Get("/subjects?subjectPrefix=:*:x"), R"([":.b:x","x"])");
  for (const auto target : {"/subjects?subjectPrefix=", "/contexts/./subjects"})
    EXPECT_EQ(Get(target), R"(["x","z"])") << target;
  for (const auto target : {"/subjects?subjectPrefix=:.b", "/contexts/:.b:/subjects"})
    EXPECT_EQ(Get(target), R"([":.b:x",":.b:y"])") << target;
  EXPECT_EQ(schema::ParseJson(Get("/schemas"))->items().size(), 2u);
  EXPECT_EQ(Register(":.__GLOBAL:x", Fixed(1)), 42208);
  EXPECT_EQ(Register(":.b:", Fixed(1)), 42208);
}

TEST_F(RegistryContexts, TheSubjectOfARequestChoosesTheContextOfAnId) {
  Register("x", Fixed(1));
  Register(":.a:x", Fixed(2));
  Register(":.b:y", Fixed(3));
  Set("/config/t-value", R"({"alias":":.a:x"})");
  for (const auto& [query, size] : std::vector<std::pair<std::string, int>>{
           {"", 1}, {"x", 1}, {":.a:", 2}, {":.a:x", 2}, {"y", 3}, {"t-value", 2}}) {
    EXPECT_EQ(Get("/schemas/ids/1/schema?subject=" + query), Fixed(size)) << query;
    EXPECT_EQ(outcome.is_fallback, query == "y") << query;
  }
  EXPECT_EQ(Get("/contexts/.b/schemas/ids/1/subjects"), R"([":.b:y"])");
  EXPECT_EQ(Get("/schemas/ids/1?subject=:.a:y"), "40403");
  Register("other", Fixed(4));
  Register(":.a:other", Fixed(5));
  EXPECT_EQ(Get("/schemas/ids/2/schema?subject=t-value"), Fixed(5)) << "the context of its alias";
  EXPECT_EQ(Get("/schemas/ids/1?subject=:.none:"), "40403");
  EXPECT_EQ(Get("/schemas/ids/1/schema?subject=new"), Fixed(1));
  EXPECT_TRUE(outcome.is_fallback) << "a context may have just got that subject (R4)";
}

TEST_F(RegistryContexts, NamesakesStandInForReadsButNotForChanges) {
  Register(":.a:x", Fixed(1));
  Register(":.b:x", Fixed(2));
  EXPECT_EQ(Get("/subjects/x/versions/1/schema"), Fixed(1));
  EXPECT_TRUE(outcome.is_fallback);
  Ask("POST", "/subjects/x", BodyOf(Fixed(2)));
  EXPECT_EQ(Member("subject"), ":.b:x");
  EXPECT_TRUE(outcome.is_fallback);
  EXPECT_EQ(Ask("POST", "/subjects/:.a:x", BodyOf(Fixed(2))), "40403");
  EXPECT_EQ(Get("/subjects/x/versions/2"), "40401");
  EXPECT_EQ(Get("/subjects/x/versions"), "40401");
  EXPECT_EQ(Ask("DELETE", "/subjects/x"), "40401");
}

TEST_F(RegistryContexts, AReferenceStaysInItsContextUnlessItNamesAnother) {
  Register("part", Fixed(1));
  Register(":.a:part", Fixed(2));
  EXPECT_EQ(Register("w", whole, NeedsPart("part")), 2);
  EXPECT_EQ(Register(":.a:w", whole, NeedsPart("part")), 2);
  EXPECT_EQ(Register(":.b:w", whole, NeedsPart("part")), 42201);
  EXPECT_EQ(Register(":.b:w", whole, NeedsPart(":.:part")), 42201);
  EXPECT_EQ(Register(":.b:w", whole, NeedsPart(":.a:part")), 1);
  EXPECT_TRUE(Get("/subjects/w/versions/1/schema?format=resolved").contains(Fixed(1)));
  EXPECT_TRUE(Get("/subjects/:.a:w/versions/1/schema?format=resolved").contains(Fixed(2)));
  EXPECT_TRUE(Get("/subjects/:.a:w/versions/1").contains(NeedsPart("part")));
  EXPECT_TRUE(Get("/schemas/guids/" + Member("guid") + "?subject=:.a:w&referenceFormat=qualified")
                  .contains(NeedsPart(":.a:part")));
  EXPECT_EQ(Get("/subjects/:.a:part/versions/1/referencedby"), "[2,1]");
  Ask("DELETE", "/subjects/:.a:w");
  EXPECT_EQ(Ask("DELETE", "/subjects/:.a:part"), "42206");
}

TEST_F(RegistryContexts, SettingsComeFromTheContextAndThenFromTheGlobalOne) {
  const auto level = [&](const std::string& subject) {
    Get("/config/" + subject + "?defaultToGlobal=true");
    return Member("compatibilityLevel");
  };
  Set("/config", R"({"compatibility":"NONE"})");
  Register(":.a:x", Fixed(1));
  EXPECT_EQ(Register(":.a:x", Fixed(2)), 409);
  Set("/config/:.__GLOBAL:", R"({"compatibility":"FORWARD"})");
  Set("/contexts/.b/config", R"({"compatibility":"FULL"})");
  EXPECT_EQ(level("x") + level(":.a:x") + level(":.b:x"), "NONEFORWARDFULL");
  EXPECT_EQ(Get("/config/:.a:"), "40408");

  Set("/mode", R"({"mode":"READONLY"})");
  EXPECT_EQ(Register(":.a:y", Fixed(2)), 2);
  Set("/mode", R"({"mode":"READONLY_OVERRIDE"})");
  EXPECT_EQ(Register(":.a:z", Fixed(3)), 42205);
  for (const auto target : {"/mode/x", "/mode/:.a:x", "/mode/:.a:"})
    Set(target, R"({"mode":"READONLY"})");
  Ask("DELETE", "/mode?recursive=true");
  EXPECT_EQ(Get("/mode/x"), "40409");
  EXPECT_EQ(Register(":.a:z", Fixed(3)), 42205);
  Ask("DELETE", "/mode/:.a:?recursive=true");
  EXPECT_EQ(Get("/mode/:.a:x"), "40409");
  EXPECT_EQ(Ask("PUT", "/mode/:.a:", R"({"mode":"IMPORT"})"), "42205");
  Set("/mode/:.i:", R"({"mode":"IMPORT"})");
  EXPECT_EQ(Register(":.i:x", Fixed(9), R"("id":1,"version":7)"), 1);
}

TEST_F(RegistryContexts, R2TheHighestIdOutlivesTheContextAndCompaction) {
  Register(":.a:x", Fixed(1));
  EXPECT_EQ(log.front().key + *log.front().value,
            R"({"keytype":"CONTEXT","tenant":"default","context":".a","magic":0})"
            R"({"tenant":"default","context":".a"})");
  EXPECT_EQ(Ask("DELETE", "/contexts/.a"), "42211");
  DeleteForGood(":.a:x");
  EXPECT_EQ(Get("/contexts"), R"([".",".a"])");
  EXPECT_EQ(Execute(RouteRequest("DELETE", "/contexts/.never").value(), {state, parsed, image})
                .reply.status,
            204);
  const Outcome deleted =
      Execute(RouteRequest("DELETE", "/contexts/.a").value(), {state, parsed, image});
  for (const Record& record : deleted.records) Append(record);
  Compact();
  EXPECT_EQ(Get("/contexts"), R"(["."])");
  EXPECT_EQ(Register(":.a:x", Fixed(2)), 2);
}

TEST_F(RegistryContexts, R3IdsJumpInEveryContextEvenInOneThatWasLost) {
  Register("x", Fixed(1));
  Set("/mode/:.a:", R"({"mode":"IMPORT"})");
  Register(":.a:x", Fixed(1), R"("id":5000000)");
  Ask("DELETE", "/mode/:.a:");
  ++image.generation.value;
  EXPECT_EQ(Register(":.lost:x", Fixed(1)), kIdJump + 1);
  EXPECT_EQ(Register(":.lost:y", Fixed(2)), kIdJump + 2);
  Compact();
  ++image.generation.value;
  EXPECT_EQ(Register("y", Fixed(2)), 2 * kIdJump + 2);
  EXPECT_EQ(Register(":.a:y", Fixed(2)), 7 * kIdJump + 1);
  EXPECT_EQ(Register(":.a:z", Fixed(3)), 7 * kIdJump + 2);
  EXPECT_EQ(Register(":.lost:z", Fixed(3)), 2 * kIdJump + 3);
}

TEST_F(RegistryContexts, R6AnUnreadableRecordKeepsItsIdInItsContext) {
  Append({SchemaKey(":.a:x", 1), R"({"id":7,"schema":)"});
  EXPECT_EQ(Register(":.a:x", Fixed(1)), 8);
  EXPECT_EQ(Member("version"), "2");
  EXPECT_EQ(Register("x", Fixed(1)), 1);
}

TEST_F(RegistryContexts, ClearingOneLeavesTheOthers) {
  for (const std::string subject : {"x", ":.a:x", ":.b:x"}) {
    Register(subject, Fixed(1));
    Ask("DELETE", "/subjects/" + subject);
  }
  Append({R"({"keytype":"CLEAR_SUBJECT","subject":":.a:","magic":0})", R"({"subject":":.a:"})"});
  EXPECT_EQ(Get("/subjects?deleted=true"), R"([":.b:x","x"])");
}

TEST_F(RegistryContexts, TheirNumberIsBounded) {
  for (int i = 0; i < 1000; ++i)
    Append({fmt::format(R"({{"keytype":"CONTEXT","context":".c{}"}})", i), "{}"});
  EXPECT_EQ(Register(":.more:x", Fixed(1)), 42209);
  EXPECT_EQ(Register(":.c7:x", Fixed(1)), 1);
}

TEST_F(RegistryContexts, ValidationFollowsAnAliasIntoAContext) {
  Register("payroll-value", Fixed(1));
  Register(":.a:other", Fixed(3));
  ASSERT_EQ(Register(":.a:t-value", Fixed(1)), 2);
  const Uuid guid{schema::ParseGuid(Member("guid")).value()};
  Register(":.a:u-value", Fixed(1));
  Set("/config/t-value", R"({"alias":":.a:t-value"})");
  const View view({}, state, 0, std::make_shared<ParsedSchemas>());
  EXPECT_EQ(view.ContextOf("t-value"), ":.a:");
  EXPECT_EQ(view.ContextOf("u-value"), "");
  EXPECT_EQ(view.IdOfGuid("", guid), 1);
  EXPECT_EQ(view.IdOfGuid(":.a:", guid), 2);
  EXPECT_EQ(view.IdOfGuid(":.b:", guid), std::nullopt);
  EXPECT_TRUE(view.SubjectHas("t-value", {":.a:", 2}));
  EXPECT_FALSE(view.SubjectHas("t-value", {"", 1}));
  EXPECT_TRUE(view.Parse({":.a:", 1}).value()->Validate(AsBytes(std::string_view("abc"))));
  EXPECT_TRUE(view.IsUsedByTopic("t", {":.a:", 2}));
  EXPECT_FALSE(view.IsUsedByTopic("t", {":.a:", 1}));
}

}  // namespace
}  // namespace kronika::registry
