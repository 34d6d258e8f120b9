// JSON Schemas: their texts, references, limits and compatibility. The schemas here use single
// quotes, which Read() replaces.
#include <fmt/format.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <string>
#include <vector>

#include "base/buffer.h"
#include "schema/schema.h"

namespace kronika::schema::json_schema_test {
namespace {

using Parsed = Result<std::shared_ptr<const Schema>>;

Parsed Read(std::string text, const std::vector<Reference>& references = {},
            Origin origin = Origin::kNew) {
  std::ranges::replace(text, '\'', '"');
  return Parse({Format::kJson, text, references, origin});
}

std::string Problem(const Parsed& schema) {
  return schema ? "" : schema.error().text;
}

std::string Rules(const Parsed& writer, const Parsed& reader, Policy policy = Policy::kStrict) {
  if (!writer || !reader) return Problem(writer) + Problem(reader);
  const auto found = (*reader)->CheckReads(**writer, policy);
  if (!found) return found.error().text;
  std::string rules;
  for (const auto& [rule, path, description] : *found)
    rules += fmt::format("{}{} {}", rules.empty() ? "" : "; ", rule, path);
  return rules;
}

struct Change {
  const char* writer;
  const char* reader;
  const char* strict;
  const char* lenient = strict;
};

void ExpectRules(std::initializer_list<Change> changes) {
  for (const auto& [writer, reader, strict, lenient] : changes) {
    SCOPED_TRACE(fmt::format("{} -> {}", writer, reader));
    EXPECT_EQ(Rules(Read(writer), Read(reader)), strict);
    EXPECT_EQ(Rules(Read(writer), Read(reader), Policy::kLenient), lenient);
  }
}

TEST(JsonSchemaTest, TheCanonicalTextKeepsTheOrderAndTheNormalizedOneSorts) {
  const auto schema = *Read("\xEF\xBB\xBF{ 'type': 'object',\r\n 'title': 'Order' }");
  EXPECT_EQ(schema->canonical_text(), R"({"type":"object","title":"Order"})");
  EXPECT_EQ(schema->NormalizedText(), R"({"title":"Order","type":"object"})");
  EXPECT_EQ(schema->RecordName({}), "Order");
}

TEST(JsonSchemaTest, AMalformedNewSchemaIsRefusedAndAStoredOneLoads) {
  constexpr std::pair<const char*, const char*> kCases[] = {
      {"[]", "#: a schema must be an object or a boolean, not an array"},
      {"{'properties':{'a':{'type':'int'}}}", "#/properties/a: the type \"int\" is not"},
      {"{'$ref':'#/$defs/a','$defs':{'a':{'required':true}}}", "#/$defs/a: required must list"},
      {"{'maxLength':-1}", "#: maxLength must be a whole number"},
      {"{'items':{'$ref':'#/nope'}}", "#/items: the $ref #/nope has no target"},
      {"{'$ref':'https://example.com/a.json'}", "schemas are never fetched"},
      {"{'anyOf':[{'$ref':'#'}]}", "leads in a circle"},
  };
  for (const auto& [text, part] : kCases) {
    EXPECT_TRUE(Problem(Read(text)).contains(part)) << text << ": " << Problem(Read(text));
    const auto stored = Read(text, {}, Origin::kStored);
    EXPECT_EQ(Rules(stored, stored), "") << text;
  }
}

TEST(JsonSchemaTest, EveryFormOfRefFindsItsTarget) {
  const Reference text{"types/text.json", *Read("{'$defs':{'t':{'type':'string'}}}")};
  const Reference named{"any name", *Read("{'$id':'https://example.com/s/t','type':'string'}")};
  const Reference middle{"middle", *Read("{'$ref':'types/text.json#/$defs/t'}", {text})};
  for (const char* reader : {
           "{'$ref':'#/$defs/a~1b%20c','$defs':{'a/b c':{'type':'string'}}}",
           "{'$ref':'#/x/0','x':[{'type':'string'}]}",
           "{'$ref':'#t','$defs':{'a':{'$anchor':'t','type':'string'}}}",
           "{'$ref':'#t','definitions':{'a':{'$id':'#t','type':'string'}}}",
           "{'$ref':'in','$defs':{'a':{'$id':'in','$ref':'#/t','t':{'type':'string'}}}}",
           "{'$ref':'./types/text.json#/$defs/t'}",
           "{'$id':'https://example.com/a/b','$ref':'types/text.json#/$defs/t'}",
           "{'$id':'https://example.com/a/b','$ref':'../s/t'}",
           "{'$ref':'middle'}",
       }) {
    const auto schema = Read(reader, {text, named, middle});
    EXPECT_EQ(Rules(Read("{'type':'string'}"), schema), "") << reader;
    EXPECT_TRUE(Rules(Read("{'type':'null'}"), schema).starts_with("TYPE_CHANGED")) << reader;
  }
}

TEST(JsonSchemaTest, KeywordsMeanWhatTheirDraftSays) {
  const auto in = [](const char* draft, const char* keywords) {
    return Read(
        fmt::format("{{'$schema':'http://json-schema.org/{}/schema#',{}}}", draft, keywords));
  };
  EXPECT_EQ(Rules(Read("true"), in("draft-04", "'const':1")), "");
  EXPECT_EQ(Rules(Read("true"), in("draft-06", "'const':1")), "ENUM_ADDED #");
  constexpr const char* kBesideRef = "'$ref':'#/x','x':{},'type':'null'";
  EXPECT_EQ(Rules(Read("true"), in("draft-07", kBesideRef)), "");
  EXPECT_EQ(Rules(Read("true"), in("draft/2019-09", kBesideRef)), "TYPE_NARROWED #");
  EXPECT_EQ(Rules(in("draft-04", "'minimum':1,'exclusiveMinimum':true,'items':[{'enum':[1]}]"),
                  in("draft/2020-12", "'exclusiveMinimum':1,'prefixItems':[{'const':1.0}]")),
            "");
}

TEST(JsonSchemaTest, ScalarsMayOnlyWiden) {
  ExpectRules({
      {"{'type':'integer','title':'a'}", "{'type':['number','null'],'format':'b'}", ""},
      {"{'type':'number'}", "{'type':'integer'}", "TYPE_NARROWED #"},
      {"{'type':'integer','exclusiveMinimum':0}", "{'minimum':1,'maxLength':1}", ""},
      {"{'minimum':0}", "{'exclusiveMinimum':0}", "EXCLUSIVE_MINIMUM_INCREASED #"},
      {"{'maximum':9007199254740993}", "{'maximum':9007199254740992}", "MAXIMUM_DECREASED #"},
      {"{'multipleOf':0.3}", "{'multipleOf':0.01}", ""},
      {"{'multipleOf':2}", "{'multipleOf':4}", "MULTIPLE_OF_CHANGED #"},
      {"{}", "{'maxLength':5,'pattern':'a'}", "MAX_LENGTH_ADDED #; PATTERN_ADDED #"},
      {"{'enum':['é','ab']}", "{'type':'string','maxLength':2,'pattern':'^[éa]'}", ""},
      {"{'enum':[1,2]}", "{'enum':[1,3]}", "ENUM_ARRAY_NARROWED #"},
  });
}

TEST(JsonSchemaTest, TheContentModelDecidesAboutPropertiesUnlessThePolicyIsLenient) {
  constexpr const char* kOpen = "{'properties':{'a':{'type':'string'}}}";
  constexpr const char* kClosed =
      "{'properties':{'a':{'type':'string'}},'additionalProperties':false}";
  ExpectRules({
      {"{}", kOpen, "PROPERTY_ADDED_TO_OPEN_CONTENT_MODEL #/properties/a", ""},
      {kOpen, "{}", ""},
      {"{'additionalProperties':false}", kClosed, ""},
      {kClosed, "{'unevaluatedProperties':false}",
       "PROPERTY_REMOVED_FROM_CLOSED_CONTENT_MODEL #/unevaluatedProperties", ""},
      {kOpen, kClosed, "ADDITIONAL_PROPERTIES_REMOVED #/additionalProperties", ""},
      {"{'additionalProperties':{'type':'string'}}", kOpen, ""},
      {"{'patternProperties':{'^a':{'type':'null'}}}", kOpen,
       "PROPERTY_ADDED_NOT_COVERED_BY_PARTIALLY_OPEN_CONTENT_MODEL #/properties/a", ""},
      {"{'additionalProperties':{'type':'string'}}", "{'additionalProperties':{'type':'null'}}",
       "ADDITIONAL_PROPERTIES_NARROWED #/additionalProperties"},
      {"{'patternProperties':{'^a':{}},'additionalProperties':false}",
       "{'patternProperties':{'^a':{},'^b':{'type':'null'}},'additionalProperties':false}", ""},
      {kOpen, "{'properties':{'a':{'type':'null'}}}", "TYPE_CHANGED #/properties/a"},
      {kOpen, "{'required':['a']}", "REQUIRED_ATTRIBUTE_ADDED #"},
      {kOpen, "{'required':['a'],'properties':{'a':{'default':''}}}",
       "REQUIRED_ATTRIBUTE_ADDED #/properties/a", ""},
      {"{}", "{'dependencies':{'a':['b']}}", "DEPENDENCY_ARRAY_EXTENDED #"},
  });
}

TEST(JsonSchemaTest, ArraysAreComparedItemByItem) {
  ExpectRules({
      {"{'items':{'type':'integer'}}", "{'prefixItems':[{'type':'number'}]}", ""},
      {"{'items':{'type':'number'}}", "{'items':{'type':'integer'}}", "TYPE_NARROWED #/items"},
      {"{}", "{'items':[{'type':'null'}]}", "ITEM_ADDED_TO_OPEN_CONTENT_MODEL #/items/0"},
      {"{'items':[{}],'additionalItems':false}", "{'maxItems':1,'uniqueItems':true}", ""},
      {"{}", "{'uniqueItems':true}", "UNIQUE_ITEMS_ADDED #"},
      {"{'contains':{'type':'integer'}}", "{'contains':{'type':'number'}}", ""},
  });
}

TEST(JsonSchemaTest, UnionsMayGrowAndAOneOfOnlyByDistinctAlternatives) {
  ExpectRules({
      {"{'type':['string','null']}", "{'oneOf':[{'type':'null'},{'type':'string'}]}", ""},
      {"{'anyOf':[{'type':'null'},{'type':'string'}]}", "{'anyOf':[{'type':'null'}]}",
       "SUM_TYPE_NARROWED #/anyOf"},
      {"{'type':'string'}", "{'anyOf':[{'type':'null'},{'type':'string','maxLength':1}]}",
       "MAX_LENGTH_ADDED #/anyOf/1"},
      {"{'type':'integer'}", "{'oneOf':[{'type':'integer'},{'type':'number'}]}",
       "COMBINED_TYPE_SUBSCHEMAS_CHANGED #/oneOf", ""},
      {"{'oneOf':[{'required':['a']},{'required':['b']}]}",
       "{'oneOf':[{'required':['b']},{'required':['a']}]}", ""},
      {"{'type':'object','required':['k'],'properties':{'k':{'const':1}}}",
       "{'oneOf':[{'properties':{'k':{'const':1}}},{'properties':{'k':{'const':2}}}]}", ""},
      {"{'not':{'type':'number'}}", "{'not':{'type':'integer'}}", ""},
      {"{'not':{'type':'integer'}}", "{'not':{'type':'number'}}", "NOT_TYPE_EXTENDED #/not"},
      {"{'if':{'minimum':0},'then':{'maximum':5}}", "{'if':{'minimum':0},'then':{'maximum':6}}",
       ""},
      {"{}", "{'if':{'minimum':0},'then':{'maximum':6}}", "MAXIMUM_ADDED #/then"},
      {"{'allOf':[{}]}", "{'allOf':[{}],'unevaluatedItems':false}", "SCHEMA_NOT_COMPARABLE #"},
  });
}

TEST(JsonSchemaTest, RecursiveSchemasAreCompared) {
  const auto tree = [](const char* type) {
    return Read(fmt::format(
        "{{'$ref':'#/$defs/T','$defs':{{'T':{{'type':'object','properties':{{'v':{{'type':'{}'}},"
        "'next':{{'anyOf':[{{'$ref':'#/$defs/T'}},{{'type':'null'}}]}}}}}}}}}}",
        type));
  };
  EXPECT_EQ(Rules(tree("integer"), tree("number")), "");
  EXPECT_EQ(Rules(tree("number"), tree("integer")), "TYPE_NARROWED #/$defs/T/properties/v");
}

// While `b` is tried for x, `c` is proved on the assumption that `b` holds. Then `b` fails, and y
// needs `c` again.
TEST(JsonSchemaTest, WhatRestedOnAFailedAssumptionIsForgotten) {
  const auto with = [](const char* x, const char* type) {
    return Read(
        fmt::format("{{'properties':{{'x':{},'y':{{'$ref':'#/c'}}}},"
                    "'c':{{'items':{{'$ref':'#/b'}}}},'b':{{'items':{{'$ref':'#/a'}}}},"
                    "'a':{{'properties':{{'p':{{'$ref':'#/c'}},'q':{{'type':'{}'}}}}}}}}",
                    x, type));
  };
  EXPECT_EQ(Rules(with("{'$ref':'#/b'}", "number"),
                  with("{'anyOf':[{'$ref':'#/b'},{'minLength':0}]}", "integer")),
            "TYPE_NARROWED #/a/properties/q");
}

TEST(JsonSchemaTest, AnUnusedDefinitionIsNotChecked) {
  EXPECT_EQ(Problem(Read("{'$defs':{'a':{'type':'int'}},'definitions':{'b':{'required':true}}}")),
            "");
}

TEST(JsonSchemaTest, NumbersAreSpelledAsConfluentsRegistrySpellsThem) {
  constexpr std::pair<const char*, const char*> kCases[] = {
      {"1e-6", "0.000001"}, {"0.0000001", "1E-7"},   {"1.50", "1.50"},       {"1e2", "1E+2"},
      {"100.0", "100.0"},   {"1.0e1", "10"},         {"1E+0", "1"},          {"-0.0", "0.0"},
      {"0e5", "0E+5"},      {"0.000", "0.000"},      {"0.00000000", "0E-8"}, {"12.5e-1", "1.25"},
      {"5e-1", "0.5"},      {"-1.25e-7", "-1.25E-7"}};
  for (const auto& [given, stored] : kCases) {
    EXPECT_EQ(Read(fmt::format("{{'enum':[{}]}}", given)).value()->canonical_text(),
              fmt::format(R"({{"enum":[{}]}})", stored));
  }
}

TEST(JsonSchemaTest, ALargeUnionOfConstantsCanGrow) {
  constexpr int kCount = 3000;
  for (const char* form : {"{{'const':'c{0}','title':'{0}'}}", "{{'enum':[{0},'{0}']}}",
                           "{{'type':'object','required':['a','t'],'properties':{{'a':{{'const':1}}"
                           ",'t':{{'const':{0}}}}}}}"}) {
    SCOPED_TRACE(form);
    const auto one_of = [&](int first, int end, std::string_view more = "") {
      std::string list;
      for (int i = first; i < end; ++i)
        list += (i > first ? "," : "") + fmt::format(fmt::runtime(form), i);
      return Read(fmt::format("{{'oneOf':[{}{}]}}", list, more));
    };
    const Parsed old = one_of(1, kCount);
    EXPECT_EQ(Rules(old, one_of(0, kCount + 1)), "");
    EXPECT_TRUE(Rules(old, one_of(1, kCount - 1)).starts_with("SUM_TYPE_NARROWED #/oneOf"));
    for (const std::string& overlap : {fmt::format(fmt::runtime(form), 7), std::string("{}")})
      EXPECT_TRUE(Rules(old, one_of(1, kCount, "," + overlap)).starts_with("COMBINED_TYPE"));
  }
}

TEST(JsonSchemaTest, WorkIsBounded) {
  std::string unions;
  std::string chain;
  for (int i = 0; i < 40; ++i) unions += "{'anyOf':[{'minLength':1},{'maxLength':9}]},";
  for (int i = 0; i < 1000; ++i)
    chain += fmt::format("'{}':{{'items':{{'$ref':'#/{}'}}}},", i, i + 1);
  EXPECT_TRUE(Rules(Read("{'allOf':[" + unions + "{}]}"), Read("{'minItems':0,'items':{}}"))
                  .contains("too complex"));
  const auto ending = [&](const char* last) {
    return Read(fmt::format("{{'$ref':'#/0',{}'1000':{}}}", chain, last));
  };
  EXPECT_EQ(Rules(ending("true"), ending("true")), "");
  EXPECT_TRUE(Rules(ending("false"), ending("true")).contains("too complex"));
  std::string many = "{'allOf':[";
  for (int i = 0; i < 50'001; ++i) many += "{},";
  EXPECT_EQ(Problem(Read(many + "{}]}")), "the schema has more than 50000 subschemas");
}

TEST(JsonSchemaTest, NestedConstantsAndLongReferenceNamesAreBounded) {
  std::string nested = "'" + std::string(500'000, 'x') + "'";
  std::string pointer = "#/const";
  std::string refs = "{}";
  for (int level = 0; level < 20; ++level, pointer += "/const") {
    nested = fmt::format("{{'const':{}}}", nested);
    if (level < 18) refs += fmt::format(",{{'$ref':'{}'}}", pointer);
  }
  EXPECT_TRUE(Problem(Read(fmt::format("{{'anyOf':[{}],'const':{}}}", refs, nested)))
                  .contains("const and enum"));
  const Reference reference{std::string(2000, '/'), Read("{}").value()};
  EXPECT_TRUE(Problem(Read("{}", {reference})).contains("a reference's name"));
}

}  // namespace
}  // namespace kronika::schema::json_schema_test
