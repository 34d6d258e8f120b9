// Our Avro code against the answers of Apache Avro's Java library. tests/avro_crosscheck makes the
// cases and runs this test.
#include <gtest/gtest.h>

#include <cstdlib>
#include <fstream>
#include <iostream>
#include <map>

#include "base/text/base64.h"
#include "schema/json_writer.h"
#include "tests/unit/schema/avro/avro_support.h"

namespace kronika::schema::avro_test {
namespace {

// Java widens a float before it prints it, and does not always print the fewest digits.
bool SameValue(const Json& ours, const Json& theirs) {
  if (ours.kind() != theirs.kind()) return false;
  if (ours.is_array()) return std::ranges::equal(ours.items(), theirs.items(), SameValue);
  if (ours.is_object()) {
    return std::ranges::equal(ours.members(), theirs.members(), [](const auto& a, const auto& b) {
      return a.name == b.name && SameValue(a.value, b.value);
    });
  }
  if (!ours.is_number() || ours.AsInteger()) return ours == theirs;
  const double a = ours.AsDouble().value(), b = theirs.AsDouble().value();
  return a == b ||
         (std::abs(a) < 1e39 && std::strtof(std::string(ours.text()).c_str(), nullptr) == b);
}

void CompareValue(const Schema& schema, const Json& expected) {
  const std::string binary = FromBase64(expected["binary"].text()).value();
  const std::string_view their_text = expected["json"].text();
  const Json theirs = SortMembers(ParseJson(their_text).value());
  for (const std::string& payload : {binary, FromBase64(expected["blocks"].text()).value()}) {
    EXPECT_TRUE(schema.Validate(AsBytes(payload)));
    const auto ours = schema.PayloadToJson(AsBytes(payload));
    ASSERT_TRUE(ours) << ours.error().text;
    EXPECT_TRUE(SameValue(SortMembers(ParseJson(*ours).value()), theirs)) << *ours;
    if (payload.empty()) continue;
    EXPECT_FALSE(schema.Validate(AsBytes(payload).first(payload.size() - 1)));
  }
  EXPECT_EQ(schema.JsonToPayload(their_text, "").value_or("refused"), binary);
  EXPECT_EQ(schema.JsonToPayload(schema.PayloadToJson(AsBytes(binary)).value(), ""), binary);
}

// Null if a library refuses the schema. They differ only in which names are visible: unlike 1.11,
// Avro 1.12 does not find an enclosing record of the null namespace from inside another namespace.
Parsed CompareSchema(const Json& expected, const std::string& side) {
  const auto ours = Parse({.text = expected[side].text()});
  const Json& theirs = expected[side + "_text"];
  if (ours.has_value() != theirs.is_string()) {
    EXPECT_TRUE(ours && expected[side + "_error"].text().contains("Undefined schema")) << side;
  }
  if (!ours || !theirs.is_string()) return nullptr;
  EXPECT_EQ((*ours)->canonical_text(), theirs.text());
  return *ours;
}

TEST(AvroCrosscheck, AgreesWithApacheAvro) {
  const char* const path = std::getenv("KRONIKA_AVRO_CASES");
  if (path == nullptr) GTEST_SKIP() << "the long form runs it through tests/avro_crosscheck";
  std::ifstream lines(path);
  std::map<std::string, int> counts;
  for (std::string line; std::getline(lines, line) && !HasFailure();) {
    SCOPED_TRACE(line);
    const Json expected = ParseJson(line).value();
    const Parsed reader = CompareSchema(expected, "reader");
    const Parsed writer = CompareSchema(expected, "writer");
    ++counts[reader && writer ? "valid pairs" : "pairs with an invalid schema"];
    if (!reader || !writer) continue;
    const auto rules = expected["rules"].items();
    EXPECT_EQ(reader->CheckReads(*writer, Policy::kStrict).value().empty(), rules.empty());
    ++counts[rules.empty() ? "compatible" : std::string(rules[0].text())];
    if (!expected["binary"].is_string()) continue;
    CompareValue(*writer, expected);
    ++counts["values"];
  }
  for (const auto& [what, count] : counts) std::cout << what << ": " << count << "\n";
  EXPECT_GE(counts["valid pairs"], 10'000);
  EXPECT_GE(counts["values"], 9'000);
  for (const char* verdict :
       {"compatible", "TYPE_MISMATCH", "NAME_MISMATCH", "FIXED_SIZE_MISMATCH",
        "MISSING_ENUM_SYMBOLS", "MISSING_UNION_BRANCH", "READER_FIELD_MISSING_DEFAULT_VALUE"})
    EXPECT_GE(counts[verdict], 100) << verdict;
}

}  // namespace
}  // namespace kronika::schema::avro_test
