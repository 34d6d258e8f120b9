// Which Avro and JSON Schema texts the registry takes for one schema. The expected answers are
// those of Confluent Schema Registry 8.3.1, except where release 0.4 has stored something.
#include <fmt/format.h>
#include <gtest/gtest.h>

#include "tests/unit/registry/registry_world.h"

namespace kronika::registry {
namespace {

class RegistryIdentity : public RegistryWorld {
 protected:
  // The version, or the error code.
  int Find(const std::string& subject, std::string_view text, std::string_view more = {}) {
    const std::string code = Ask("POST", "/subjects/" + subject, BodyOf(text, more));
    return std::stoi(outcome.reply.status == 200 ? Member("version") : code);
  }
  void Store(int version, std::string_view text, const std::string& more = {}) {
    Append({SchemaKey("old", version), BodyOf(text, fmt::format(R"("id":{}{}{})", 100 + version,
                                                                more.empty() ? "" : ",", more))});
  }
  static std::string Customer(std::string_view home) {
    return AvroRecord(
        fmt::format(R"({{"name":"home","type":{}}},{{"name":"work","type":"Address"}})", home),
        "Customer");
  }

  const std::string address = AvroRecord(R"({"name":"city","type":"string"})", "Address");
  const std::string named = Customer(R"("Address")");
  const std::string reference =
      R"("references":[{"name":"Address","subject":"address","version":1}])";
  const std::string json = R"("schemaType":"JSON")";
};

TEST_F(RegistryIdentity, ASchemaWithItsReferencesWrittenOutFindsItsVersion) {
  Register("address", address);
  ASSERT_EQ(Register("c", named, reference), 2);
  EXPECT_EQ(Register("c", Customer(address)), 2);
  EXPECT_EQ(Find("c?normalize=true", Customer(address)), 1);
  EXPECT_EQ(
      Find("c", Customer(AvroRecord(R"({"name":"city","type":"string","doc":"x"})", "Address"))),
      40403);
  ASSERT_EQ(Register("flat", Customer(address)), 3);
  EXPECT_EQ(Find("flat", named, reference), 40403);
  Register("twin", address);
  EXPECT_EQ(Find("c", named, R"("references":[{"name":"Address","subject":"twin","version":1}])"),
            40403);
}

TEST_F(RegistryIdentity, FormatResolvedWritesTheReferencesOut) {
  Register("address", address);
  Register("c", named, reference);
  EXPECT_EQ(Get("/subjects/c/versions/1/schema"), named);
  EXPECT_EQ(Get("/subjects/c/versions/1/schema?format=resolved"), Customer(address));
  EXPECT_EQ(Get("/schemas/ids/2/schema?format=resolved"), Customer(address));
  EXPECT_EQ(Get("/schemas/ids/2/schema?format=other"), named);
}

TEST_F(RegistryIdentity, TheOrderOfAvroPropertiesAndAliasesMakesNoNewVersion) {
  const auto with = [](std::string_view more) {
    return AvroRecord(fmt::format(R"({{"name":"f","type":"double",{}}})", more));
  };
  Register("a", with(R"("default":1,"aliases":["m","n"],"p":1,"q":{"x":1,"y":2})"));
  EXPECT_EQ(Find("a", with(R"("default":1,"aliases":["n","m"],"q":{"y":2,"x":1},"p":1)")), 1);
  for (const auto other :
       {R"("default":1.0,"aliases":["m","n"],"p":1,"q":{"x":1,"y":2})",
        R"("default":1,"aliases":["m"],"p":1,"q":{"x":1,"y":2})",
        R"("default":1,"aliases":["m","n"],"p":1.0,"q":{"x":1,"y":2})",
        R"("default":1,"aliases":["m","n"],"p":1,"q":{"x":1,"y":2},"order":"ignore")"})
    EXPECT_EQ(Find("a", with(other)), 40403) << other;
}

TEST_F(RegistryIdentity, TheSpellingOfAnExponentMakesNoNewJsonSchema) {
  ASSERT_EQ(Register("a", R"({"minimum":1e-6})", json), 1);
  EXPECT_EQ(Member("schema"), R"({"minimum":0.000001})");
  EXPECT_EQ(Register("b", R"({"minimum":0.000001})", json), 1);
  EXPECT_EQ(Find("a", R"({"minimum":0.1E-5})", json), 1);
  EXPECT_EQ(Find("a", R"({"minimum":1.0e-6})", json), 40403);
  Store(1, R"({"type":"number","minimum":1e-6})", json);
  EXPECT_EQ(Find("old", R"({"type":"number","minimum":0.000001})", json), 1);
  EXPECT_EQ(Find("old?normalize=true", R"({"minimum":0.000001,"type":"number"})", json), 1);
}

TEST_F(RegistryIdentity, ATypeMayBeUsedBeforeItsDefinition) {
  const std::string early = AvroRecord(
      R"({"name":"home","type":"Address"},{"name":"work","type":)" + address + "}", "Customer");
  EXPECT_EQ(Register("a", early), 1);
  EXPECT_EQ(Member("schema"), Customer(address));
}

TEST_F(RegistryIdentity, VersionsThatAnEarlierReleaseKeptApartAreEachFound) {
  Register("address", address);
  const std::pair<std::string, std::string> versions[] = {{Customer(address), ""},
                                                          {named, reference},
                                                          {R"({"type":"int","a":1,"b":2})", ""},
                                                          {R"({"type":"int","b":2,"a":1})", ""},
                                                          {R"({"minimum":1e-6})", json},
                                                          {R"({ "minimum":1E-6})", json},
                                                          {R"({"minimum":0.000001})", json}};
  for (int number = 0; const auto& [text, more] : versions) Store(++number, text, more);
  for (int number = 0; const auto& [text, more] : versions)
    EXPECT_EQ(Find("old", text + " ", more), ++number) << text;
}

TEST_F(RegistryIdentity, ANumberedCopyDoesNotHideItsOriginal) {
  const auto numbered = [](int number) {
    return fmt::format(R"("metadata":{{"properties":{{"confluent:version":"{}"}}}})", number);
  };
  ASSERT_EQ(Register("a", R"("int")"), 1);
  ASSERT_EQ(Register("a", R"("int")", R"("version":2)"), 2);
  EXPECT_EQ(Find("a", R"("int")"), 1);
  EXPECT_EQ(Find("a", R"("int")", numbered(1)), 1);
  EXPECT_EQ(Find("a", R"("int")", numbered(2)), 2);
  EXPECT_EQ(Find("a", R"("int")", numbered(3)), 40403);
  Ask("DELETE", "/subjects/a/versions/1");
  EXPECT_EQ(Find("a", R"("int")"), 2);
}

}  // namespace
}  // namespace kronika::registry
