// The validation of JSON payloads. Schemas and values here use single quotes, which are replaced.
#include <fmt/format.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <filesystem>
#include <string>
#include <tuple>
#include <vector>

#include "base/buffer.h"
#include "base/disk/read_file.h"
#include "schema/json_writer.h"
#include "schema/schema.h"

namespace kronika::schema::json_payload_test {
namespace {

std::string Quoted(std::string text) {
  std::ranges::replace(text, '\'', '"');
  return text;
}

std::shared_ptr<const Schema> Read(const std::string& text,
                                   const std::vector<Reference>& references = {}) {
  return Parse({Format::kJson, Quoted(text), references, Origin::kStored}).value();
}

std::string Problem(const std::string& schema, const std::string& value) {
  const Status status = Read(schema)->Validate(AsBytes(Quoted(value)));
  return status ? "" : status.error().text;
}

TEST(JsonPayloadTest, WritingValidatesAndReadingDoesNot) {
  const auto schema = Read("{'type':'object'}");
  EXPECT_EQ(schema->JsonToPayload("{ }", ""), "{}");
  EXPECT_FALSE(schema->JsonToPayload("[1]", ""));
  for (const char* invalid : {"[1]", "{", ""}) EXPECT_FALSE(schema->Validate(AsBytes(invalid)));
  EXPECT_EQ(schema->PayloadToJson(AsBytes("[\n 12345678901234567890123]")),
            "[12345678901234567890123]");
}

TEST(JsonPayloadTest, AFailureNamesTheFieldAndTheRule) {
  const std::string schema =
      "{'required':['id'],'additionalProperties':false,'properties':{'id':{'type':'integer'},"
      "'lines':{'items':{'$ref':'#/$defs/line'}}},'$defs':{'line':{'properties':{"
      "'count':{'exclusiveMinimum':0},'note':{'anyOf':[{'type':'null'},{'maxLength':1}]}}}}}";
  EXPECT_EQ(Problem(schema, "{'id':1,'lines':[{'count':1,'note':'x'}]}"), "");
  EXPECT_EQ(Problem(schema, "{'id':'not a number'}"), "field /id: the type must be integer");
  EXPECT_EQ(Problem(schema, "{}"), "Missing required property 'id'.");
  EXPECT_EQ(Problem(schema, "{'id':1,'x':2}"), "field /x: the schema allows no value here");
  EXPECT_EQ(Problem(schema, "{'id':1,'lines':[{},{'count':0}]}"),
            "field /lines/1/count: the number must be in (0, inf]");
  EXPECT_EQ(Problem(schema, "{'id':1,'lines':[{'note':'xy'}]}"),
            "field /lines/0/note: the value matches no alternative of anyOf");
}

// What Valijson's own parser, adapters and constraints do not cover.
TEST(JsonPayloadTest, NumbersAreExactAndLaterDraftsCount) {
  const std::tuple<const char*, const char*, const char*> cases[] = {
      // A schema, a valid value, and an invalid one.
      {"{'type':'integer'}", "1.0", "1.00000000000000000001"},
      {"{'type':'integer','$schema':'http://json-schema.org/draft-04/schema#'}", "1", "1.0"},
      {"{'multipleOf':0.01}", "123456789019.99", "19.991"},
      {"{'multipleOf':2}", "'3'", "2.5"},
      {"{'maximum':9223372036854775807}", "9223372036854775807", "9223372036854775808"},
      {"{'const':9007199254740993}", "9007199254740993.0", "9007199254740992"},
      {"{'uniqueItems':true}", "[9007199254740992,9007199254740993]", "[{'a':1},{'a':1.0}]"},
      {"{'maxLength':2}", R"('\u0000\u00e9')", R"('\u0000ab')"},
      {R"({'pattern':'^\\u00e9.\\s[^][[.]$'})", R"('\u00e9\u00e9\u00a0\n[')", R"('\u00e9\r a.')"},
      {"{'prefixItems':[{'type':'null'}],'items':false}", "[null]", "[null,1]"},
      {"{'dependentRequired':{'a':['b']}}", "{'a':1,'b':2}", "{'a':1}"},
      {"{'properties':{'a':{}},'unevaluatedProperties':false}", "{'a':1}", "{'b':1}"},
      {"{'$ref':'#/$defs/a','minimum':2,'$defs':{'a':{'type':'number'}}}", "2", "1"}};
  for (const auto& [schema, valid, invalid] : cases) {
    EXPECT_EQ(Problem(schema, valid), "") << schema;
    EXPECT_NE(Problem(schema, invalid), "") << schema;
  }
}

TEST(JsonPayloadTest, AReferencedSchemaCounts) {
  const auto schema = Read("{'items':{'$ref':'id.json'}}", {{"id.json", Read("{'minimum':1}")}});
  EXPECT_TRUE(schema->Validate(AsBytes("[1]")));
  EXPECT_FALSE(schema->Validate(AsBytes("[0]")));
}

TEST(JsonPayloadTest, ASchemaThatCannotBeCheckedAcceptsNothing) {
  const std::pair<const char*, const char*> cases[] = {
      {"{'$schema':'http://json-schema.org/draft-03/schema#'}", "unknown draft"},
      {"{'items':{'pattern':'^(?!a)'}}", "#/items: RE2 cannot run the pattern"},
      {R"({'patternProperties':{'(a)\\1':{}}})", "RE2 cannot run the pattern"},
      {"{'allOf':[{}],'unevaluatedProperties':false}", "unevaluatedProperties is not supported"},
      {"{'items':{'$dynamicRef':'#'}}", "$dynamicRef is not supported"},
      {"{'$ref':'http://json-schema.org/draft-07/schema#'}", "is not supported"},
      {"{'contains':{},'maxContains':2}", "maxContains"},
      {R"({'required':['a\u0000b']})", "U+0000"},
      {"{'$ref':'other.json'}", "has no target"},
      {"{'not':{'$ref':'#'}}", "leads in a circle"},
      {"{'maxLength':'1'}", "maxLength must be a number"}};
  for (const auto& [text, cause] : cases) {
    const auto written = Read(text)->JsonToPayload("1", "");
    ASSERT_FALSE(written) << text;
    EXPECT_EQ(written.error().code, ErrorCode::kUnsupported) << text;
    EXPECT_TRUE(Problem(text, "1").contains(cause)) << Problem(text, "1");
    EXPECT_EQ(Read(text)->PayloadToJson(AsBytes("1")), "1");
  }
}

TEST(JsonPayloadTest, WorkAndDepthAreBounded) {
  // Each of `count` definitions applies the next one `fan_out` times.
  const auto chain = [](int count, int fan_out) {
    std::string text = "{'not':{'$ref':'#/$defs/0'},'$defs':{";
    for (int i = 0; i < count; ++i) {
      const std::string next = fmt::format("{{'$ref':'#/$defs/{}'}}", i + 1);
      text += fmt::format("'{}':{{'anyOf':[{}{}]}},", i, next, fan_out > 1 ? "," + next : "");
    }
    return text + fmt::format("'{}':false}}}}", count);
  };
  EXPECT_EQ(Problem(chain(5, 2), "1"), "");
  EXPECT_TRUE(Problem(chain(60, 2), "1").contains("too complex"));
  EXPECT_TRUE(Problem(chain(2000, 1), "1").contains("too complex"));
  const std::string deep = std::string(kDepthMax, '[') + std::string(kDepthMax, ']');
  EXPECT_EQ(Problem("{'anyOf':[{'type':'null'},{'items':{'$ref':'#'}}]}", deep), "");
  const std::string letters = "'" + std::string(200'000, 'a');
  EXPECT_EQ(Problem("{'pattern':'^(a+)+$'}", letters + "'"), "");
  EXPECT_TRUE(Problem("{'pattern':'^(a+)+$'}", letters + "b'").contains("must match"));
  EXPECT_EQ(Problem("{'patternProperties':{'^(a+)+$':false}}", "{" + letters + "b':1}"), "");
}

// Returns how many values were compared.
int CompareWithSuite(const Json& group, int draft) {
  Json text = group["schema"];
  if (text.is_object())
    text.Set("$schema",
             Json::String(fmt::format("http://json-schema.org/draft-0{}/schema", draft)));
  const auto schema = Parse({Format::kJson, CompactJson(text), {}, Origin::kStored}).value();
  int compared = 0;
  for (const Json& test : group["tests"].items()) {
    const Status status = schema->Validate(AsBytes(CompactJson(test["data"])));
    if (!status && status.error().code == ErrorCode::kUnsupported) continue;
    EXPECT_EQ(status.has_value(), test["valid"].is_true()) << CompactJson(text) << "\n"
                                                           << CompactJson(test);
    ++compared;
  }
  return compared;
}

TEST(JsonPayloadTest, AgreesWithTheJsonSchemaTestSuite) {
  const std::filesystem::path suite = "/usr/share/json-schema-test-suite/tests";
  if (!std::filesystem::exists(suite)) GTEST_SKIP() << "json-schema-test-suite is not installed";
  int compared = 0;
  for (const int draft : {4, 6, 7}) {
    for (const auto& file :
         std::filesystem::directory_iterator(suite / fmt::format("draft{}", draft))) {
      if (!file.is_regular_file()) continue;
      const Json groups = ParseJson(ReadTextFile(file.path(), {}).value()).value();
      for (const Json& group : groups.items()) compared += CompareWithSuite(group, draft);
    }
  }
  EXPECT_GE(compared, 1000);
}

}  // namespace
}  // namespace kronika::schema::json_payload_test
