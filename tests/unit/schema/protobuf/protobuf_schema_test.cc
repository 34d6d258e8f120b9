// Protobuf schemas: their texts, imports, limits and compatibility.
#include <fmt/format.h>
#include <gtest/gtest.h>

#include <latch>
#include <string>
#include <thread>
#include <vector>

#include "base/buffer.h"
#include "base/text/base64.h"
#include "schema/protobuf/import_cache.h"
#include "schema/schema.h"

namespace kronika::schema::protobuf_schema_test {
namespace {

using Parsed = Result<std::shared_ptr<const Schema>>;

Parsed Read(std::string_view text, const std::vector<Reference>& references = {},
            Origin origin = Origin::kNew) {
  return Parse({Format::kProtobuf, text, references, origin});
}

Parsed Proto3(std::string_view declarations, const std::vector<Reference>& references = {}) {
  return Read(fmt::format("syntax = \"proto3\"; {}", declarations), references);
}

std::string TextOf(const Parsed& schema) {
  return schema ? (*schema)->canonical_text() : schema.error().text;
}

testing::AssertionResult Refused(const Parsed& schema, std::string_view part) {
  if (!schema && schema.error().text.contains(part)) return testing::AssertionSuccess();
  return testing::AssertionFailure() << TextOf(schema).substr(0, 300);
}

std::string Times(int count, std::string_view pattern) {
  std::string out;
  for (int i = 1; i <= count; ++i) out += fmt::format(fmt::runtime(pattern), i + 20'000);
  return out;
}

constexpr std::string_view kOrders = R"(syntax = "proto3";
package shop;

import "google/protobuf/timestamp.proto";
import "confluent/meta.proto";

option java_package = "com.example.shop";

message Order {
  reserved 9 to 11;
  reserved "old";
  string id = 1 [json_name = "ID", (confluent.field_meta) = { doc: "Größe \"1\"" tags: "PII" }];
  optional .google.protobuf.Timestamp at = 3 [debug_redact = true];
  message Line {
    int32 count = 1;
  }
  message LinesEntryPlaceholder {
  }
  message Note {
  }
  map<string, .shop.Order.Line> lines = 2;
  map<int32, bool> flags = 6;
  oneof payment {
    string card = 5;
    .shop.State state = 4;
  }
}

enum State {
  option allow_alias = true;
  NEW = 0;
  LOST = -1;
  GONE = -1 [deprecated = true];
}

service Orders {
  rpc Watch(.shop.Order) returns (stream .shop.Order);
}
)";

constexpr std::string_view kLegacy = R"(syntax = "proto2";

message Legacy {
  required bytes magic = 1 [default = "\000\377"];
  optional double ratio = 2 [default = -inf];
  repeated int32 ids = 3 [packed = true];
  repeated group Item = 4 {
    optional string name = 5 [default = "a\012"];
  }
  extensions 100 to max;
}

extend .Legacy {
  optional int32 extra = 100;
}
)";

TEST(ProtobufSchemaTest, TheTextAndTheDescriptorGetOneCanonicalText) {
  for (const std::string_view text : {kOrders, kLegacy}) {
    const auto schema = Read(text);
    ASSERT_EQ(TextOf(schema), text);
    EXPECT_EQ(TextOf(Read(*(*schema)->SerializedText())), text);
  }
}

TEST(ProtobufSchemaTest, CommentsLayoutAByteOrderMarkAndCrLfMakeNoDifference) {
  EXPECT_EQ(TextOf(Read("\xEF\xBB\xBF// A\r\nsyntax='proto3';\r\nmessage A{ /* b */ A a=1; }\r\n")),
            "syntax = \"proto3\";\n\nmessage A {\n  .A a = 1;\n}\n");
}

TEST(ProtobufSchemaTest, NormalizingSortsFieldsButNeitherMessagesNorTheDefaultOfAnEnum) {
  const auto normalized = [](std::string_view text) { return (*Read(text))->NormalizedText(); };
  EXPECT_EQ(normalized("message A { optional int32 b = 2; optional int32 a = 1; }"),
            normalized("message A { optional int32 a = 1; optional int32 b = 2; }"));
  EXPECT_NE(normalized("message A {} message B {}"), normalized("message B {} message A {}"));
  EXPECT_EQ(normalized("enum E { C = 3; B = 2; A = 1; }"),
            TextOf(Read("enum E { C = 3; A = 1; B = 2; }")));
}

TEST(ProtobufSchemaTest, AMapThatJavaSpellsOutIsAMap) {
  EXPECT_EQ(TextOf(Proto3("message A { repeated TagsEntry tags = 1; message TagsEntry {"
                          "option map_entry = true; string key = 1; int32 value = 2; } }")),
            TextOf(Proto3("message A { map<string, int32> tags = 1; }")));
}

TEST(ProtobufSchemaTest, BuiltInFilesNeedNoReference) {
  std::string imports = R"(import "confluent/meta.proto"; import "confluent/types/decimal.proto";
                           import "confluent/type/variant.proto";)";
  for (const char* name : {"any", "api", "descriptor", "duration", "empty", "field_mask",
                           "source_context", "struct", "timestamp", "type", "wrappers"})
    imports += fmt::format("import 'google/protobuf/{}.proto';", name);
  for (const char* name : {"calendar_period", "color", "date", "datetime", "dayofweek", "decimal",
                           "expr", "fraction", "interval", "latlng", "localized_text", "money",
                           "month", "phone_number", "postal_address", "quaternion", "timeofday"})
    imports += fmt::format("import 'google/type/{}.proto';", name);
  const auto schema =
      Proto3(imports + "message A { confluent.type.Decimal a = 1; google.type.Money b = 2; }");
  EXPECT_TRUE(schema) << TextOf(schema);
}

TEST(ProtobufSchemaTest, ReferencesGiveImportsAndReplaceBuiltInFiles) {
  const Reference date{"google/type/date.proto", *Proto3("package own; message Day {}")};
  const Reference middle{
      "middle.proto",
      *Proto3("import 'google/type/date.proto'; message M { own.Day d = 1; }", {date})};
  EXPECT_TRUE(Proto3("import 'middle.proto'; message A { M m = 1; }", {middle}));
  EXPECT_TRUE(Refused(Proto3("import 'middle.proto'; message A { M m = 1; }"),
                      "\"middle.proto\" is not built in"));
  const Reference circle{"a.proto", *Proto3("import 'a.proto';", {{"a.proto", *Proto3("")}})};
  EXPECT_TRUE(Refused(Proto3("import 'a.proto';", {circle}), "imports itself"));
}

TEST(ProtobufSchemaTest, AnErrorNamesItsPlace) {
  EXPECT_TRUE(Refused(Proto3("\nmessage A { int32 a 1; }"), "line 2, column 21"));
  EXPECT_TRUE(Refused(Proto3("message A { B b = 1; }"), "A.b: \"B\" is not defined"));
  EXPECT_TRUE(Refused(Read("edition = \"2023\";"), "editions are not supported"));
  EXPECT_TRUE(Refused(Read(" \n"), "empty"));
  EXPECT_TRUE(Refused(Read("////"), "nor a FileDescriptorProto"));
}

TEST(ProtobufSchemaTest, OnlyAStoredSchemaMayHaveOptionsThatDoNotApply) {
  constexpr std::string_view kText = R"(message A { optional string a = 1 [packed = true]; }
                                        enum E { option allow_alias = true; B = 0; C = 0; })";
  EXPECT_TRUE(Refused(Read(kText), "packed"));
  EXPECT_TRUE(TextOf(Read(kText, {}, Origin::kStored)).contains("a = 1 [packed = true];"));
}

TEST(ProtobufSchemaTest, ConnectsOptionsGetTheirImport) {
  const auto column = [](std::string_view import, std::string_view params) {
    return TextOf(Proto3(
        fmt::format("{} message A {{ int32 a = 1 [(confluent.field_meta) = {{ params: [{}] }}]; }}",
                    import, params)));
  };
  const std::string stored = column("", R"({ value: "int16", key: "connect.type" })");
  EXPECT_EQ(stored,
            column("import 'confluent/meta.proto';", "{ key: 'connect.type' value: 'int16' }"));
  EXPECT_TRUE(stored.contains(R"(params { key: "connect.type" value: "int16" })")) << stored;
  // The same option, with `doc: "d"`, in a descriptor without the import.
  using namespace std::string_literals;
  const std::string descriptor = "\x22\x0b\x0a\1A\x3a\6\x82\x44\3\x0a\1d"s;
  EXPECT_TRUE(TextOf(Read(ToBase64(descriptor))).contains(R"(message_meta) = { doc: "d" })"));
}

TEST(ProtobufSchemaTest, AnOptionIsFoundBeyondAScopeOfItsName) {
  const auto schema = Proto3("package io.confluent; option (confluent.file_meta).doc = 'd';");
  EXPECT_TRUE(TextOf(schema).contains(R"((confluent.file_meta) = { doc: "d" })")) << TextOf(schema);
}

TEST(ProtobufSchemaTest, AnOptionThatCannotBeResolvedIsKeptInOneSpelling) {
  const auto with = [](std::string_view options) {
    return TextOf(Proto3(fmt::format("message A {{ int32 a = 1 [{}]; }}", options)));
  };
  const std::string stored = with(
      "(v.rules).n = {min: 0x10; in: 1, in: 2.50 s <t: 'a' 'b'> [x.y]: [-1]}, "
      "deprecated = true, (other) = -inf");
  EXPECT_TRUE(stored.contains(R"([deprecated = true, (other) = -inf, (v.rules).n = )"
                              R"({ [x.y]: -1 in: [1, 2.5] min: 16 s: { t: "ab" } }])"))
      << stored;
  EXPECT_EQ(TextOf(Read(stored)), stored);
  EXPECT_NE(with("(scale) = 2"), with("(scale) = 4"));
  EXPECT_TRUE(with("(odd) = { : ] 1 }").contains("(odd) = { : ] 1 }"));
  EXPECT_TRUE(with(Times(30, "(o{}) = 1, ") + "(last) = 1").contains("(o20030) = 1"));
}

TEST(ProtobufSchemaTest, AnImportForOptionsNeedsNoReference) {
  const auto schema = Proto3(R"(import "validate.proto"; import public "google/type/date.proto";
                                message A { int32 a = 1 [(validate.rules).int32.gt = 0]; })");
  ASSERT_TRUE(TextOf(schema).contains(R"(import "validate.proto";)")) << TextOf(schema);
  EXPECT_EQ(TextOf(Read(*(*schema)->SerializedText())),
            TextOf(Proto3("import public 'google/type/date.proto'; message A { int32 a = 1; }")));
  EXPECT_TRUE(Refused(Proto3(Times(101, "import '{}';")), "100 others have no reference"));
}

TEST(ProtobufSchemaTest, ADescriptorNeedsItsReferencesBecauseItsOptionsHaveNoNames) {
  const Reference options{"options.proto", *Proto3("")};
  const std::string descriptor = *(*Proto3("import 'options.proto';", {options}))->SerializedText();
  EXPECT_TRUE(Read(descriptor, {options}));
  EXPECT_TRUE(Refused(Read(descriptor), "add a reference"));
}

TEST(ProtobufSchemaTest, InADescriptorANumberThatTwoOptionsHaveMeansTheFirst) {
  const auto declaring = [](std::string_view name) {
    return *Proto3(
        fmt::format("import 'google/protobuf/descriptor.proto';"
                    "extend google.protobuf.FileOptions {{ int32 {} = 5000; }}",
                    name));
  };
  const std::vector<Reference> references = {{"x", declaring("x")}, {"y", declaring("y")}};
  const std::string imports = "\x1a\1x\x1a\1y";
  const std::string with_option = ToBase64(imports + "\x42\4\xc0\xb8\2\2");
  EXPECT_TRUE(Read(ToBase64(imports), references));
  EXPECT_TRUE(TextOf(Read(with_option, references)).contains("(x) = 2"));
  // A string, and two values.
  for (const char* options : {"\x42\5\xc2\xb8\2\1z", "\x42\10\xc0\xb8\2\2\xc0\xb8\2\3"}) {
    const std::string misfit = ToBase64(imports + options);
    EXPECT_TRUE(Refused(Read(misfit, references), "have the number 5000"));
    EXPECT_TRUE(Read(misfit, references, Origin::kStored));
  }
}

TEST(ProtobufSchemaTest, SimilarFieldsAndHyphensKeepTheirNames) {
  constexpr std::string_view kText = R"(syntax = "proto3";
package my-db.2024.order-lines;

message Value {
  bool deleted = 1;
  optional string __deleted = 2;
  .my-db.2024.order-lines.Value user_name = 3;
  map<string, .my-db.2024.order-lines.Value> username = 4;
}
)";
  const auto schema = Read(kText);
  ASSERT_EQ(TextOf(schema), kText);
  EXPECT_EQ(TextOf(Read(*(*schema)->SerializedText())), kText);
  EXPECT_EQ(TextOf(Proto3("package a-b; /* c-d.e */ option go_package = 'f-g.h'; // 'i")),
            "syntax = \"proto3\";\npackage a-b;\n\noption go_package = \"f-g.h\";\n");
  EXPECT_TRUE(Refused(Proto3("package a-b; message A { B b = 1; }"), "a-b.A.b: \"B\" is not"));
  EXPECT_TRUE(Refused(Proto3("message A { bool a = 1; bool a = 2; }"), "already defined"));
  EXPECT_TRUE(Read("message A { optional double a = 1 [default = -1.5e-3]; }"));
}

TEST(ProtobufSchemaTest, WhatConfluentPrintsLoads) {
  EXPECT_EQ(TextOf(Proto3("enum E { LOST = -1; NEW = 0; }")),
            TextOf(Proto3("enum E { NEW = 0; LOST = -1; }")));
  EXPECT_EQ(TextOf(Proto3("message A { repeated .A.tagsEntry tags = 1; message tagsEntry {"
                          "option map_entry = true; string key = 1; int32 value = 2; } }")),
            TextOf(Proto3("message A { map<string, int32> tags = 1; }")));
}

TEST(ProtobufSchemaTest, WhatConfluentMisprintsLoads) {
  EXPECT_EQ(TextOf(Read(R"(message A {
  optional bytes a = 1 [default = a-b.c];
  optional bytes default = 2 [
    deprecated = true,
    default = 12
  ];
  optional double c = 3 [default = -100000000000000000000000];
  optional uint64 d = 4 [default = 18446744073709551615];
  oneof o {
    bytes e = 5 [default = true];
    bool f = 6 [default = true];
  }
  oneof empty {}
}
extend A {}
)")),
            TextOf(Read(R"(message A { optional bytes a = 1 [default = "a-b.c"];
              optional bytes default = 2 [default = "12", deprecated = true];
              optional double c = 3 [default = -1e23];
              optional uint64 d = 4 [default = 0xffffffffffffffff];
              oneof o { bytes e = 5 [default = "true"]; bool f = 6 [default = true]; } })")));
}

TEST(ProtobufSchemaTest, AFileCanDeclareTheFeaturesOfALanguage) {
  const auto schema = Read(R"(import "google/protobuf/descriptor.proto"; message Mine {}
                              extend google.protobuf.FeatureSet { optional Mine mine = 9995; })");
  EXPECT_TRUE(schema) << TextOf(schema);
}

TEST(ProtobufSchemaTest, ANameOfAnImportCannotBeDeclaredAgain) {
  const Reference base{"base", *Proto3("package a.b; message M {} enum E { V = 0; }")};
  for (const char* text : {"package a.b; message M {}", "package a.b; message V {}",
                           "package a; message b {}", "package a.b.M;"})
    EXPECT_TRUE(Refused(Proto3(fmt::format("import 'base'; {}", text), {base}), "already defined"));
  EXPECT_TRUE(Proto3("import 'base'; package a.b.c; message M {}", {base}));
}

TEST(ProtobufSchemaTest, InputPastALimitIsRefusedBeforeTheLibrarySeesIt) {
  EXPECT_TRUE(Refused(Proto3(Times(20'000, "message A {{")), "nested too deeply"));
  EXPECT_TRUE(Refused(Proto3("option (a) = {" + Times(20'000, "a < ] ")), "nested too deeply"));
  EXPECT_TRUE(Refused(Proto3("option (a)" + Times(20'000, ".(a)") + " = 1;"), "too many parts"));
  EXPECT_TRUE(Refused(Proto3(Times(300'000, ";")), "too many tokens"));
  EXPECT_TRUE(Refused(Proto3("message " + Times(600, "A") + " {}"), "too many characters"));
  EXPECT_TRUE(
      Refused(Proto3("message A {" + Times(5001, "bool a{0} = {0};") + "}"), "many fields"));
  EXPECT_TRUE(Refused(Proto3("message A { reserved " + Times(2000, "1,") + "1; }"), "into ranges"));
  EXPECT_TRUE(Refused(Proto3("option go_package = '" + Times(20'000, "a") + "';"), "many bytes"));
  const std::string long_package = "package " + Times(400, "p") + "; message A {";
  EXPECT_TRUE(
      Refused(Proto3(long_package + Times(4000, "A a{0} = {0};") + "}"), "full type names"));
  // The file's options, with an empty uninterpreted one.
  EXPECT_TRUE(Refused(Read(ToBase64(std::string("\x42\x03\xba\x3e\x00", 5))), "uninterpreted"));
}

std::string Rules(const Parsed& writer, const Parsed& reader) {
  if (!writer || !reader) return TextOf(writer) + TextOf(reader);
  const auto found = (*reader)->CheckReads(**writer, Policy::kStrict);
  std::string rules;
  for (const auto& [rule, path, description] : *found) rules += fmt::format("{} {};", rule, path);
  return rules;
}

TEST(ProtobufSchemaTest, ChangedFieldsFollowTheWireFormat) {
  constexpr struct {
    const char* writer;
    const char* reader;
    const char* rules;
  } kCases[] = {
      {"int32 a = 1; string b = 2;", "int64 renamed = 1; bool c = 3;", ""},
      {"E a = 1; string b = 2; sint32 c = 3;", "uint32 a = 1; bytes b = 2; sint64 c = 3;", ""},
      {"string a = 1; B b = 2;", "repeated string a = 1; repeated B b = 2;", ""},
      {"int32 a = 1;", "optional int32 a = 1;", ""},
      {"int32 a = 1;", "sint32 a = 1;", "FIELD_SCALAR_KIND_CHANGED A.a;"},
      {"fixed32 a = 1;", "float a = 1;", "FIELD_SCALAR_KIND_CHANGED A.a;"},
      {"bytes a = 1;", "B a = 1;", "FIELD_KIND_CHANGED A.a;"},
      {"A a = 1;", "B a = 1;", "FIELD_NAMED_TYPE_CHANGED A.a;"},
      {"repeated int32 a = 1;", "int32 a = 1;", "FIELD_NUMERIC_LABEL_CHANGED A.a;"},
      {"message N {}", "", "MESSAGE_REMOVED A.N;"},
      {"map<string, B> a = 1; map<bool, B> b = 2;", "map<string, B> renamed = 1;", ""},
      {"map<bool, B> a = 1;", "map<bool, A> a = 1;", "FIELD_NAMED_TYPE_CHANGED A.AEntry.value;"},
      {"map<bool, B> a = 1;", "repeated B a = 1;", "FIELD_KIND_CHANGED A.a;"},
      {"B a = 1;", "oneof o { B a = 1; B b = 2; }", ""},
      {"oneof o { B a = 1; B b = 2; }", "oneof renamed { B a = 1; B b = 2; }", ""},
      {"oneof o { B a = 1; B b = 2; }", "oneof o { B a = 1; }", "ONEOF_FIELD_REMOVED A.b;"},
      {"B a = 1; B b = 2;", "oneof o { B a = 1; B b = 2; }", "MULTIPLE_FIELDS_MOVED_TO_ONEOF A.o;"},
      {"oneof o { B a = 1; } B b = 2;", "oneof o { B a = 1; B b = 2; }",
       "FIELD_MOVED_TO_EXISTING_ONEOF A.o;"},
  };
  const auto with = [](const char* fields) {
    return Proto3(fmt::format("message A {{ {} }} message B {{}} enum E {{ Z = 0; }}", fields));
  };
  for (const auto& [writer, reader, rules] : kCases)
    EXPECT_EQ(Rules(with(writer), with(reader)), rules) << writer << " -> " << reader;
}

TEST(ProtobufSchemaTest, RequiredFieldsPackagesAndImportedTypesAreCompared) {
  const auto required = Read("message A { required int32 a = 1; }");
  EXPECT_EQ(Rules(required, Read("message A {}")), "REQUIRED_FIELD_REMOVED A.a;");
  EXPECT_EQ(Rules(Read("message A {}"), required), "REQUIRED_FIELD_ADDED A.a;");
  EXPECT_EQ(Rules(Proto3("package a; message A { A a = 1; }"),
                  Proto3("package b; message A { A a = 1; }")),
            "PACKAGE_CHANGED package;");
  const auto importing = [](const char* imported) {
    return Proto3("import 'b.proto'; message A { B b = 1; }", {{"b.proto", *Proto3(imported)}});
  };
  EXPECT_EQ(
      Rules(importing("message B { int32 x = 1; }"), importing("message B { string x = 1; }")),
      "FIELD_SCALAR_KIND_CHANGED B.x;");
}

TEST(ProtobufSchemaTest, ATypeMayMoveToAnotherPackageOrOutOfAnImport) {
  const auto importing = [](const char* package, const char* field) {
    return Proto3(fmt::format("import 'b'; message A {{ {}.B b = 1; }}", package),
                  {{"b", *Proto3(fmt::format("package {}; message B {{ {} }}", package, field))}});
  };
  const auto writer = importing("one", "int32 x = 1;");
  EXPECT_EQ(Rules(writer, importing("two", "int32 x = 1;")), "");
  EXPECT_EQ(Rules(writer, Proto3("message A { B b = 1; } message B { int32 x = 1; }")), "");
  EXPECT_EQ(Rules(writer, importing("two", "bytes x = 1;")), "FIELD_SCALAR_KIND_CHANGED two.B.x;");
}

TEST(ProtobufSchemaTest, AGroupOfItsOwnMessageIsRefused) {
  for (const Origin origin : {Origin::kNew, Origin::kStored})
    EXPECT_TRUE(Refused(Read("IhIKAU0SDQoBbRgBIAEoCjICLk0=", {}, origin), "a type of its own"));
}

TEST(ProtobufSchemaTest, OptionsCannotMakeManyWideMessages) {
  const std::string text = fmt::format(
      R"(import "google/protobuf/descriptor.proto"; message W {{ repeated W r = 1; {} }}
         extend google.protobuf.FileOptions {{ optional W w = 50000; }} option (w) = {{ {} }};)",
      Times(4000, "repeated int32 f{0} = {0};"), Times(2000, "r{{}}"));
  EXPECT_TRUE(Refused(Read(text), "too much memory"));
  EXPECT_TRUE(TextOf(Read(text, {}, Origin::kStored)).contains("option (w) = { r: [{ }, { }"));
}

TEST(ProtobufSchemaTest, AnImportIsSharedFromSeveralThreads) {
  constexpr int kThreads = 4;
  const std::vector<Reference> references = {
      {"c", *Proto3("message Common { string text = 1; }" + Times(50, "message T{} {{}}"))}};
  ImportCache cache;
  const auto parse_and_use = [&] {
    const Parsed schema =
        Parse({.format = Format::kProtobuf,
               .text = "syntax = 'proto3'; import 'c'; message M { Common a = 1; }",
               .references = references,
               .imports = &cache});
    const std::string payload("\0\x0a\3\x0a\1x", 6);
    EXPECT_EQ(schema.value()->PayloadToJson(AsBytes(payload)), R"({"a":{"text":"x"}})");
    return *schema;
  };
  std::vector<std::shared_ptr<const Schema>> kept(kThreads);
  std::latch start(kThreads);
  std::vector<std::thread> threads;
  threads.reserve(kThreads);
  for (auto& last : kept) {
    threads.emplace_back([&] {
      start.arrive_and_wait();
      // Each is dropped at once, so the import is released while other threads ask for it.
      for (int i = 0; i < 50; ++i) parse_and_use();
      last = parse_and_use();
    });
  }
  for (std::thread& thread : threads) thread.join();
  EXPECT_EQ(cache.bytes(), kept.front()->SharedBytes()) << "one copy serves all";
  kept.clear();
  EXPECT_EQ(cache.bytes(), 0U);
}

TEST(ProtobufSchemaTest, AnImportCountsTowardsTheLoadedBytes) {
  const auto large = Proto3(Times(1000, "message M{} {{}}")).value();
  EXPECT_GT(Proto3(R"(import "large";)", {{"large", large}}).value()->LoadedBytes(), 8000U);
}

}  // namespace
}  // namespace kronika::schema::protobuf_schema_test
