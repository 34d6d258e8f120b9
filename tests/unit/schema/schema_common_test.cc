// What the schema formats share: JSON documents, the framing of records, and differences of texts.
#include <gtest/gtest.h>

#include "base/rng.h"
#include "schema/framing.h"
#include "schema/json_writer.h"
#include "schema/text_diff.h"

namespace kronika::schema::common_test {
namespace {

using namespace std::string_literals;

TEST(JsonDocument, KeepsOrderAndDigits) {
  const std::string text = R"({"b":[1.50,-3,123456789012345678901234567890],"a":{},"c":null})";
  const Json json = ParseJson("\xEF\xBB\xBF " + text + "\r\n").value();
  EXPECT_EQ(CompactJson(json), text);
  EXPECT_TRUE(CompactJson(SortMembers(json)).starts_with(R"({"a":{},"b":[1.50,)"));
  EXPECT_EQ(json["b"].items()[1].AsInteger(), -3);
  EXPECT_EQ(json["b"].items()[2].AsInteger(), std::nullopt);
  EXPECT_TRUE(json["missing"]["too"].is_null());
  EXPECT_EQ(CompactJson(ParseJson(R"({"a":1,"b":2,"a":3,"c":4})").value()),
            R"({"a":3,"b":2,"c":4})");
  EXPECT_EQ(IndentedJson(ParseJson(R"({"a":[true],"b":[]})").value()),
            "{\n  \"a\": [\n    true\n  ],\n  \"b\": []\n}");
}

TEST(JsonDocument, RefusesInvalidTextAndTextPastALimit) {
  for (const std::string& text : {""s, "1 2"s, "1\0x"s, "\"\xFF\""s, "[1,]"s, "/**/1"s, "1e999"s}) {
    EXPECT_FALSE(ParseJson(text)) << text;
    EXPECT_FALSE(CheckJson(text)) << text;
  }
  EXPECT_TRUE(ParseJson("/**/1", {.allow_comments = true}));
  EXPECT_TRUE(CheckJson("[[1]]", {.bytes_max = 5, .depth_max = 2}));
  EXPECT_FALSE(CheckJson("[[1]]", {.bytes_max = 4}));
  EXPECT_FALSE(CheckJson("[[1]]", {.depth_max = 1}));
  EXPECT_LT(ParseJson("\"" + std::string(10'000, 'a')).error().text.size(), 300U);
}

TEST(JsonDocument, WritesUtf8WithJacksonsEscapes) {
  EXPECT_EQ(QuoteJson("\"\\/\t\x1F\xC3\xA9\xFF"), "\"\\\"\\\\/\\t\\u001F\xC3\xA9?\"");
}

TEST(SchemaFraming, FindsTheIdInTheDataOrTheHeader) {
  const std::string text = "0f8fad5b-d9cb-469f-a165-70867728950e";
  const SchemaId guid = ParseGuid(text).value();
  EXPECT_EQ(Describe(guid), "GUID " + text);
  EXPECT_FALSE(ParseGuid("0f8fad5bxd9cb-469f-a165-70867728950e"));
  EXPECT_EQ(Frame(258, "x"), "\0\0\0\1\2x"s);
  std::string scratch;
  for (const SchemaId& id : {guid, SchemaId(258)}) {
    const std::string prefixed = Frame(id, "x");
    const Framed in_data = Unframe(AsBytes(prefixed)).value();
    EXPECT_EQ(in_data.id, id);
    EXPECT_EQ(AsText(in_data.Payload(scratch)), "x");
    const Framed in_header = Unframe(AsBytes("y"), AsBytes(prefixed)).value();
    EXPECT_EQ(in_header.id, id);
    EXPECT_EQ(AsText(in_header.Payload(scratch)), "xy");
    EXPECT_FALSE(Unframe(AsBytes(prefixed).first(prefixed.size() - 2)));
  }
  EXPECT_FALSE(Unframe({}));
  EXPECT_FALSE(Unframe(AsBytes("plain text of a record")));
}

std::string Marked(const std::string& before, const std::string& after) {
  std::string text;
  for (const DiffLine& line : DiffLines({before, after}))
    text += " -+"[std::to_underlying(line.change)] + std::string(line.text);
  return text;
}

TEST(SchemaDiff, FindsTheFewestChanges) {
  EXPECT_EQ(Marked("a\nb\nc\nd\ne\n", "a\nx\nc\ne\nf"), " a-b+x c-d e+f");
  EXPECT_EQ(Marked("", "a"), "+a");
  EXPECT_EQ(Marked("a", "a\n"), " a");
}

TEST(SchemaDiff, ContainsBothTexts) {
  SeededRng rng(1);
  for (int round = 0; round < 100; ++round) {
    std::string texts[2], rebuilt[2];
    for (std::string& text : texts) {
      // The first round exceeds the limit of changes.
      for (auto lines = round == 0 ? 1050 : rng.Below(12); lines > 0; --lines)
        text += std::to_string(rng.Below(round == 0 ? 100'000 : 3)) + "\n";
    }
    for (const DiffLine& line : DiffLines({texts[0], texts[1]})) {
      if (line.change != DiffLine::Change::kAdded) rebuilt[0].append(line.text) += '\n';
      if (line.change != DiffLine::Change::kRemoved) rebuilt[1].append(line.text) += '\n';
    }
    ASSERT_EQ(rebuilt[0], texts[0]);
    ASSERT_EQ(rebuilt[1], texts[1]);
  }
}

TEST(SchemaDiff, DoesNotIndentATextThatWouldGrowTooMuch) {
  std::string text(90, '[');
  for (int i = 0; i < 50'000; ++i) text += "0,";
  text += "0" + std::string(90, ']');
  EXPECT_EQ(DisplayText(Format::kJson, text).size(), text.size());
}

}  // namespace
}  // namespace kronika::schema::common_test
