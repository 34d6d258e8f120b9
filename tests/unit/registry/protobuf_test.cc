// Protobuf schemas in the registry: which texts are one schema, how the served text numbers nested
// messages, and what a shared import costs.
#include <fmt/format.h>

#include "base/buffer.h"
#include "base/text/base64.h"
#include "tests/unit/registry/registry_world.h"

namespace kronika::registry::protobuf_test {
namespace {

constexpr std::string_view kProtobuf = R"("schemaType":"PROTOBUF")";
constexpr std::string_view kLabels = "map<string, string> labels = 1;";
constexpr std::string_view kCreated = "message Created { string id = 1; }";

std::string Order(std::string_view first, std::string_view second = "") {
  return fmt::format("syntax = 'proto3'; message Order {{ {} {} }}", first, second);
}

// As Java's serializer sends a class that was generated from Order(kLabels, kCreated).
std::string JavasOrder() {
  return Order(
      "repeated .Order.LabelsEntry labels = 1; message LabelsEntry {"
      "option map_entry = true; string key = 1; string value = 2; }",
      kCreated);
}

// As Go's serializer sends one, wherever its source file has the map.
constexpr std::string_view kGosOrder = R"(syntax = "proto3";

message Order {
  bool paid = 2;

  map<string, string> labels = 1;

  message Created {
    string id = 1;
  }
}
)";

// As Confluent's registry and its Maven plug-in print it, wherever the source file has the map.
std::string ConfluentsOrder(std::string_view first_field = "") {
  return fmt::format(
      "syntax = \"proto3\";\n\nmessage Order {{\n{}  {}\n\n"
      "  message Created {{\n    string id = 1;\n  }}\n}}\n",
      first_field, kLabels);
}

// As the other serializers send one.
std::string DescriptorOf(std::string_view text) {
  return *schema::Parse({.format = schema::Format::kProtobuf, .text = text})
              .value()
              ->SerializedText();
}

class RegistryProtobuf : public RegistryWorld {
 protected:
  // These return the id, or the error code.
  int Add(std::string_view text, const std::string& query = "", const std::string& subject = "s") {
    return IdOf(Ask("POST", "/subjects/" + subject + "/versions" + query, BodyOf(text, kProtobuf)));
  }
  int Find(std::string_view text, const std::string& query = "") {
    return IdOf(Ask("POST", "/subjects/s" + query, BodyOf(text, kProtobuf)));
  }

  // As another registry or an earlier release has.
  void Store(int id, std::string_view text) {
    Append({SchemaKey("s", id), BodyOf(text, fmt::format(R"({},"id":{})", kProtobuf, id))});
  }

  // The index of Created for a reader of the served text.
  int IndexInText(int id) {
    Get(fmt::format("/schemas/ids/{}", id));
    std::string text = Member("schema");
    text.resize(text.find("message Created"));
    return text.contains("message LabelsEntry") ? 1 : 0;
  }

 private:
  int IdOf(const std::string& code) {
    return std::stoi(outcome.reply.status == 200 ? Member("id") : code);
  }
};

TEST_F(RegistryProtobuf, ConfluentsOrderOfDeclarationsIsTheSameSchema) {
  const std::string oneof = "oneof o { bool a = 1; }";
  Store(1, Order("bool b = 2; bool c = 3;", oneof));
  EXPECT_EQ(Add(Order(oneof, "bool b = 2; bool c = 3;")), 1);
  EXPECT_EQ(Add(DescriptorOf(Order("bool b = 2;" + oneof, "bool c = 3;"))), 1);
  EXPECT_EQ(Find(Order(oneof, "bool c = 3; bool b = 2;")), 40403);
  EXPECT_EQ(Find(Order(oneof, "bool c = 3; bool b = 2;"), "?normalize=true"), 1);
  Store(2, "import 'google/type/date.proto'; import public 'google/type/money.proto';");
  EXPECT_EQ(Find("import public 'google/type/money.proto'; import 'google/type/date.proto';"), 2);
  Store(3, "enum E { A = 1; C = 3; }");
  EXPECT_EQ(Find("enum E { C = 3; A = 1; }"), 40403);
  EXPECT_EQ(Find("enum E { C = 3; A = 1; }", "?normalize=true"), 3);
}

TEST_F(RegistryProtobuf, VersionsThatAnEarlierReleaseKeptApartAreEachFound) {
  Store(1, Order("oneof o { bool a = 1; }", "bool b = 2;"));
  Store(2, Order("bool b = 2;", "oneof o { bool a = 1; }"));
  EXPECT_EQ(Find(Order("oneof o {bool a=1;}", "bool b=2;")), 1);
  EXPECT_EQ(Find(Order("bool b=2;", "oneof o {bool a=1;}")), 2);
}

TEST_F(RegistryProtobuf, AChangedOptionIsANewVersion) {
  const auto price = [](std::string_view option, int scale) {
    return Order(
        fmt::format("bytes price = 1 [({}) = {{ params: [{{ key: 'scale', value: '{}' }}] }}];",
                    option, scale));
  };
  Store(1, price("confluent.field_meta", 2));
  EXPECT_EQ(Add(price("confluent.field_meta", 2) + " "), 1);
  EXPECT_EQ(Add(price("confluent.field_meta", 4)), 2);
  EXPECT_EQ(Add(price("unknown", 2)), 3);
  EXPECT_EQ(Add(price("unknown", 4), "?normalize=true"), 4);
}

TEST_F(RegistryProtobuf, OptionsThatShareANumberKeepSchemasApart) {
  std::string references;
  for (const auto& [name, type] : {std::pair("a", "int32"), {"b", "string"}, {"c", "int32"}}) {
    Add(fmt::format("package {}; import 'google/protobuf/descriptor.proto';"
                    "extend google.protobuf.FileOptions {{ optional {} x = 50000; }}",
                    name, type),
        "", name);
    references += fmt::format(R"({{"name":"{0}","subject":"{0}","version":1}},)", name);
  }
  references.pop_back();
  const std::string more = fmt::format(R"({},"references":[{}])", kProtobuf, references);
  int id = 3;
  for (const std::string option :
       {"(a.x) = 2", "(a.x) = 4", R"((b.x) = "2")", R"((b.x) = "4")", "(c.x) = 2", "(c.x) = 4"}) {
    const std::string text = "import 'a'; import 'b'; import 'c'; option " + option + ";";
    EXPECT_EQ(Register("s", text, more), ++id) << option;
    Get(fmt::format("/schemas/ids/{}", id));
    const std::string served = Member("schema");
    EXPECT_TRUE(served.contains(option)) << served;
    EXPECT_EQ(Register("s", served + " ", more), id) << option;
  }
}

TEST_F(RegistryProtobuf, AReferenceThatChangesAReexportedFileIsAnotherSchema) {
  const std::string text = "syntax = 'proto3'; import public 'google/type/date.proto';";
  const auto add_with = [&](const std::string& subject, std::string_view fields) {
    Add(fmt::format("syntax = 'proto3'; package google.type; message Date {{ {} }}", fields), "",
        "date-" + subject);
    const std::string reference = fmt::format(
        R"({{"name":"google/type/date.proto","subject":"date-{}","version":1}})", subject);
    return Register(subject, text, fmt::format(R"({},"references":[{}])", kProtobuf, reference));
  };
  Set("/config/s", R"({"compatibility":"NONE"})");
  EXPECT_EQ(add_with("s", "string iso = 1;"), 2);
  EXPECT_EQ(Find(text), 40403);
  EXPECT_EQ(Add(text), 3);
  EXPECT_EQ(add_with("copy", "int32 year = 1; int32 month = 2; int32 day = 3;"), 5);
  EXPECT_EQ(Add(text, "", "copy"), 5);
}

TEST_F(RegistryProtobuf, AReferenceThatChangesABuiltInTypeIsAnotherSchema) {
  const std::string text =
      "syntax = 'proto3'; import 'google/type/date.proto'; message A { google.type.Date d = 1; }";
  const auto add_with = [&](const std::string& subject, std::string_view fields) {
    Add(fmt::format("syntax = 'proto3'; package google.type; message Date {{ {} }}", fields), "",
        "date-" + subject);
    const std::string reference = fmt::format(
        R"({{"name":"google/type/date.proto","subject":"date-{}","version":1}})", subject);
    return Register(subject, text, fmt::format(R"({},"references":[{}])", kProtobuf, reference));
  };
  Set("/config/s", R"({"compatibility":"NONE"})");
  EXPECT_EQ(add_with("s", "int32 day = 1; int32 month = 2; int32 year = 3;"), 2);
  EXPECT_EQ(Find(text), 40403);
  EXPECT_EQ(Add(text), 3);
  // Some serializers register the built-in files that they import, and others do not.
  EXPECT_EQ(add_with("copy", "int32 year = 1; int32 month = 2; int32 day = 3;"), 5);
  EXPECT_EQ(Add(text, "", "copy"), 5);
}

TEST_F(RegistryProtobuf, ADescriptorWithoutItsReferencesFindsNoVersion) {
  EXPECT_EQ(Add("import 'o';"), 1);
  // The import, and the file option 5000 with the value 2.
  EXPECT_EQ(Add(ToBase64("\x1a\1o\x42\4\xc0\xb8\2\2")), 42201);
}

TEST_F(RegistryProtobuf, ADescriptorFindsTheTextFromWhichConfluentDroppedItsOptions) {
  const auto with = [](std::string_view options) {
    return fmt::format(R"(import "google/protobuf/descriptor.proto";
                          extend google.protobuf.FileOptions {{ optional int32 x = 5000; }} {})",
                       options);
  };
  Store(1, with(""));
  EXPECT_EQ(Find(with("option (x) = 1;")), 40403);
  EXPECT_EQ(Find(DescriptorOf(with("option (x) = 1;"))), 1);
  Set("/mode/s", R"({"mode":"READONLY"})");
  EXPECT_EQ(Add(DescriptorOf(with("option (x) = 1;"))), 1);
  Set("/mode/s", R"({"mode":"READWRITE"})");
  EXPECT_EQ(Add(DescriptorOf(with("option (x) = 1;"))), 2);
}

TEST_F(RegistryProtobuf, EveryFormOfASchemaGetsATextThatCountsAsProtocDoes) {
  EXPECT_EQ(Add(Order(kLabels, kCreated)), 1);
  EXPECT_EQ(IndexInText(1), 1);
  const std::string served = Member("schema");
  EXPECT_FALSE(served.contains("map_entry")) << "protoc and Go's client would refuse it";
  EXPECT_EQ(Add(served + " "), 1);
  EXPECT_EQ(Add(JavasOrder()), 1);
  EXPECT_EQ(Add(DescriptorOf(Order(kLabels, kCreated))), 1);
  // Code with other indexes needs its own text.
  EXPECT_EQ(Find(DescriptorOf(Order(kCreated, kLabels))), 40403);
  EXPECT_EQ(Add(Order(kCreated, kLabels)), 2);
  EXPECT_EQ(IndexInText(2), 0);
  EXPECT_EQ(Find(DescriptorOf(Order(kCreated, kLabels))), 2);
  EXPECT_EQ(Find(Order(kLabels, kCreated)), 1);
}

TEST_F(RegistryProtobuf, GeneratedCodeGetsATextThatProtocAndGoCanParse) {
  int id = 0;
  for (const std::string& sent : {JavasOrder(), DescriptorOf(Order(kLabels, kCreated))}) {
    id = Add(sent, "", std::to_string(id));
    EXPECT_EQ(id, 1);
    EXPECT_EQ(IndexInText(id), 1);
    EXPECT_FALSE(Member("schema").contains("map_entry"));
  }
}

TEST_F(RegistryProtobuf, GosTextGetsNoPlaceholderBecauseItsIndexesAreUnknown) {
  EXPECT_EQ(Add(kGosOrder), 1);
  EXPECT_EQ(IndexInText(1), 0);
  EXPECT_EQ(Add("// A source file.\n" + std::string(kGosOrder), "", "t"), 2);
  EXPECT_EQ(IndexInText(2), 1);
}

TEST_F(RegistryProtobuf, GosTextOfAMessageWithOneFieldGetsNoPlaceholder) {
  EXPECT_EQ(Add(fmt::format("syntax = \"proto3\";\n\npackage shop;\n\nmessage Order {{\n  {}\n\n"
                            "  message Created {{\n    string id = 1;\n  }}\n}}\n",
                            kLabels)),
            1);
  EXPECT_EQ(IndexInText(1), 0);
}

TEST_F(RegistryProtobuf, ConfluentsTextGetsNoPlaceholderBecauseItsIndexesAreUnknown) {
  const std::string text = ConfluentsOrder("  bool paid = 2;\n");
  EXPECT_EQ(Add(text), 1);
  EXPECT_EQ(IndexInText(1), 0);
  const std::string fields = fmt::format("bool paid = 2; {}", kLabels);
  EXPECT_EQ(Find(DescriptorOf(Order(kCreated, fields))), 1);
  EXPECT_EQ(Find(DescriptorOf(Order(fields, kCreated))), 40403);
  // A version that has a placeholder keeps its id.
  EXPECT_EQ(Add(Order(fields, kCreated), "", "t"), 2);
  EXPECT_EQ(Add(text, "", "t"), 2);
}

TEST_F(RegistryProtobuf, ATextWhoseMapsAClientHasMovedFindsItsSourceFile) {
  const std::string fields = fmt::format("bool paid = 2; {}", kLabels);
  EXPECT_EQ(Add(Order(kCreated, fields)), 1);
  EXPECT_EQ(Add(kGosOrder), 1);
  EXPECT_EQ(Add(ConfluentsOrder("  bool paid = 2;\n")), 1);
  EXPECT_EQ(Find(Order(fields, kCreated)), 40403);
}

TEST_F(RegistryProtobuf, ConfluentsRecordOfAnEmptyFileCanBeImported) {
  Append({SchemaKey("empty", 1), R"({"id":1,"schemaType":"PROTOBUF"})"});
  EXPECT_EQ(state.unreadable_count(), 0U);
  const std::string_view references = R"([{"name":"e","subject":"empty","version":1}])";
  EXPECT_EQ(
      Register("s", "import 'e';", fmt::format(R"({},"references":{})", kProtobuf, references)), 2);
}

TEST_F(RegistryProtobuf, APlaceholderThatIsNoLongerInOurOrderIsAMessage) {
  const std::string edited =
      Order("message LabelsEntryPlaceholder {}" + std::string(kLabels), kCreated);
  EXPECT_EQ(Add(edited), 1);
  const std::string payload("\4\0\4", 3);
  EXPECT_EQ(parsed.Stored(state, {.id = 1}).value()->RecordName(AsBytes(payload)), "Order.Created");
  EXPECT_EQ(Add(Order(kLabels, kCreated)), 2) << "which may be removed";
}

TEST_F(RegistryProtobuf, ANormalizedTextCountsAsItsSenderDoes) {
  EXPECT_EQ(Add(JavasOrder(), "?normalize=true"), 1);
  EXPECT_EQ(IndexInText(1), 0);
  EXPECT_EQ(Find(Order(kLabels, kCreated), "?normalize=true"), 1);
  const std::string descriptor = DescriptorOf(Order(kLabels, kCreated));
  EXPECT_EQ(Find(descriptor, "?normalize=true"), 40403);
  EXPECT_EQ(Add(descriptor, "?normalize=true"), 2);
  EXPECT_EQ(IndexInText(2), 1);
  EXPECT_EQ(Find(JavasOrder(), "?normalize=true"), 1);
  // A client does not know of the subject's config.
  Set("/config/s", R"({"normalize":true})");
  EXPECT_EQ(Add(JavasOrder()), 2);
  Ask("DELETE", "/subjects/s/versions/1");
  EXPECT_EQ(Find(JavasOrder(), "?normalize=true"), 40403);
}

TEST_F(RegistryProtobuf, ANormalizedSourceFileIsFoundByBothKindsOfProducers) {
  EXPECT_EQ(Add(Order(kLabels, kCreated), "?normalize=true"), 1);
  EXPECT_EQ(IndexInText(1), 0);
  EXPECT_EQ(Find(JavasOrder(), "?normalize=true"), 1);
  EXPECT_EQ(Find(DescriptorOf(Order(kLabels, kCreated)), "?normalize=true"), 1);
}

TEST_F(RegistryProtobuf, TheAmbiguousTextOfAnEarlierReleaseIsFoundUntilItIsDeleted) {
  Store(1,
        "syntax = \"proto3\";\n\nmessage Order {\n  map<string, string> labels = 1;\n"
        "  message Created {\n    string id = 1;\n  }\n}\n");
  const std::string source = Order(kLabels, kCreated);
  for (const std::string& sent : {source, JavasOrder(), DescriptorOf(source)}) {
    EXPECT_EQ(Add(sent), 1);
    EXPECT_EQ(Add(sent, "?normalize=true"), 1);
  }
  EXPECT_EQ(IndexInText(1), 0);
  EXPECT_EQ(Add(Order(kCreated, kLabels)), 2);
  Ask("DELETE", "/subjects/s/versions/1");
  EXPECT_EQ(Add(JavasOrder()), 3);
  EXPECT_EQ(IndexInText(3), 1);
}

TEST_F(RegistryProtobuf, ALookUpOfAnEarlierReleaseStillFindsAnImportedTextOfJava) {
  Store(1, JavasOrder() + " ");
  EXPECT_EQ(Find(JavasOrder(), "?normalize=true"), 1);
  EXPECT_EQ(Add(JavasOrder(), "?normalize=true"), 2);
}

TEST_F(RegistryProtobuf, ConfluentsTextServesGeneratedCodeOnlyIfTheyCountAlike) {
  Store(1, ConfluentsOrder());
  EXPECT_EQ(Add(Order(kCreated, kLabels)), 1);
  EXPECT_EQ(Add(DescriptorOf(Order(kCreated, kLabels))), 1);
  EXPECT_EQ(Add(JavasOrder(), "?normalize=true"), 1);
  EXPECT_EQ(Find(JavasOrder()), 40403) << "its records would be misread";
  const std::string descriptor = DescriptorOf(Order(kLabels, kCreated));
  EXPECT_EQ(Find(descriptor, "?normalize=true"), 1) << "as in Confluent's registry";
  EXPECT_EQ(Add(descriptor, "?normalize=true"), 2);
  EXPECT_EQ(Add(JavasOrder()), 2);
}

TEST_F(RegistryProtobuf, ConfluentsTextIsCountedAsItStandsIfItsSenderNormalizes) {
  EXPECT_EQ(Add(ConfluentsOrder(), "?normalize=true"), 1);
  EXPECT_EQ(parsed.Stored(state, {.id = 1}).value()->JsonToPayload("{}", "Order.Created"),
            std::string("\4\0\0", 3));
  EXPECT_EQ(Add(DescriptorOf(Order(kCreated, kLabels)), "?normalize=true"), 1);
}

TEST_F(RegistryProtobuf, OnlyConfluentsLayoutIsCountedAsItStands) {
  int id = 0;
  const auto index_with = [&](std::string_view last_lines) {
    std::string text = ConfluentsOrder();
    Store(++id, text.insert(text.size() - 2, last_lines));
    const SchemaPtr stored = parsed.Stored(state, {.id = id}).value();
    return stored->JsonToPayload(R"({"id":"x"})", "Order.Created").value().at(2) / 2;
  };
  EXPECT_EQ(index_with("  message B {\n    bool b = 1 [json_name = \"a // b\"];\n  }\n"), 0);
  for (const char* lines : {"  // A comment.\n", "\n  message B {}\n", "  bool b = 2;\n",
                            "  message B { bool b = 1; }\n"})
    EXPECT_EQ(index_with(lines), 1) << lines;
}

TEST_F(RegistryProtobuf, NormalizingDoesNotMergeSourceFilesWithOtherIndexes) {
  Set("/config/s", R"({"normalize":true})");
  EXPECT_EQ(Add(Order(kCreated, kLabels)), 1);
  EXPECT_EQ(Find(Order(kLabels, kCreated)), 1);
  EXPECT_EQ(Add(Order(kLabels, kCreated)), 2);
  EXPECT_EQ(Find(DescriptorOf(Order(kLabels, kCreated))), 2);
}

TEST_F(RegistryProtobuf, CodeThatWasGeneratedFromTheServedTextFindsIt) {
  EXPECT_EQ(Add(Order(fmt::format("bool paid = 2; {}", kLabels), kCreated)), 1);
  const std::string sent =
      Order(fmt::format("bool paid = 2; repeated LabelsEntry labels = 1;"
                        "message LabelsEntryPlaceholder {{}} {}",
                        kCreated),
            "message LabelsEntry { option map_entry = true; string key = 1; string value = 2; }");
  EXPECT_EQ(Find(sent), 1);
  EXPECT_EQ(Find(sent, "?normalize=true"), 1);
}

TEST_F(RegistryProtobuf, WhatOnlyConfluentsParserReadsIsRegistered) {
  const std::string texts[] = {"package a-b;", "import 'x';", Order("bool a = 1; bool __a = 2;")};
  int id = 0;
  for (const std::string& text : texts) {
    ++id;
    EXPECT_EQ(Add(text, "", std::to_string(id)), id) << text;
  }
}

class RegistryImports : public RegistryWorld {
 protected:
  // Ids 2 to `count` + 1 import one large file, and every other one a built-in file too.
  void StoreImporters(int count) {
    std::string large = "syntax = 'proto3'; package common;";
    for (int i = 0; i < 1000; ++i) large += fmt::format("message Type{} {{ string text = 1; }}", i);
    ASSERT_EQ(Register("common", large, kProtobuf), 1);
    for (int id = 2; id <= count + 1; ++id) {
      const std::string text =
          fmt::format("syntax = 'proto3'; {} import 'c'; message M{} {{ common.Type1 a = 1; }}",
                      id % 2 == 0 ? "import 'google/type/date.proto';" : "", id);
      Append({SchemaKey(std::to_string(id), 1),
              BodyOf(text, fmt::format(R"({},"id":{},"references":[{}])", kProtobuf, id,
                                       R"({"name":"c","subject":"common","version":1})"))});
    }
  }
};

TEST_F(RegistryImports, ASharedImportIsCountedOnce) {
  StoreImporters(1000);
  ParsedSchemas cache(1 << 20);
  const SchemaPtr first = cache.Stored(state, {.id = 2}).value();
  const std::size_t with_one = cache.bytes();
  EXPECT_GT(with_one, 80'000U);
  for (int id = 3; id <= 1001; ++id) ASSERT_TRUE(cache.Stored(state, {.id = id}));
  EXPECT_LT(cache.bytes(), with_one + std::size_t{1000} * 500);
  EXPECT_EQ(cache.Stored(state, {.id = 2}), first) << "nothing was evicted";
}

TEST_F(RegistryImports, TheValidatorOfAJsonSchemaIsCountedOnce) {
  for (const int id : {1, 2}) {
    const std::string text = fmt::format(R"({{"pattern":"{}"}})", id);
    ASSERT_EQ(Register(std::to_string(id), text, R"("schemaType":"JSON")"), id);
  }
  ParsedSchemas cache(4000);
  const std::weak_ptr<const schema::Schema> first = cache.ForValidation(state, {.id = 1}).value();
  const std::size_t with_one = cache.bytes();
  ASSERT_TRUE(cache.ForValidation(state, {.id = 1}));
  EXPECT_EQ(cache.bytes(), with_one);
  ASSERT_TRUE(cache.ForValidation(state, {.id = 2}));
  EXPECT_TRUE(first.expired());
  EXPECT_EQ(cache.bytes(), with_one);
}

TEST_F(RegistryImports, AFullCacheKeepsASchemaThatIsInUse) {
  StoreImporters(300);
  ParsedSchemas cache(160'000);
  const std::weak_ptr<const schema::Schema> unused = cache.Stored(state, {.id = 2}).value();
  const SchemaPtr used = cache.Stored(state, {.id = 3}).value();
  for (int id = 4; id <= 301; ++id) {
    ASSERT_TRUE(cache.Stored(state, {.id = id}));
    ASSERT_EQ(cache.Stored(state, {.id = 3}), used) << id;
  }
  EXPECT_TRUE(unused.expired());
}

TEST_F(RegistryImports, AFullCacheKeepsWhatItsSchemasImport) {
  StoreImporters(300);
  constexpr std::size_t kBytesMax = 160'000;
  SchemaPtr last;
  {
    ParsedSchemas cache(kBytesMax);
    const std::weak_ptr<const schema::Schema> first = cache.Stored(state, {.id = 2}).value();
    const std::weak_ptr<const schema::Schema> common = cache.Stored(state, {.id = 1}).value();
    for (int id = 3; id <= 301; ++id) last = cache.Stored(state, {.id = id}).value();
    EXPECT_LE(cache.bytes(), kBytesMax);
    EXPECT_TRUE(first.expired());
    EXPECT_FALSE(common.expired());
  }
  const std::string payload("\0\x0a\3\x0a\1x", 6);
  EXPECT_EQ(last->PayloadToJson(AsBytes(payload)), R"({"a":{"text":"x"}})");
}

}  // namespace
}  // namespace kronika::registry::protobuf_test
