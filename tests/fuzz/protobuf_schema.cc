// Fuzz target: Protobuf schemas and payloads. The first byte says what the input is: the text of a
// schema, a FileDescriptorProto, a payload, or a payload's JSON. A schema that is accepted is found
// again by its text, and reads itself and its serialized form; a payload from JSON is valid.
#include "base/buffer.h"
#include "base/check.h"
#include "base/text/base64.h"
#include "base/text/utf8.h"
#include "schema/schema.h"
#include "tests/fuzz/text_target.h"

namespace kronika::fuzz {
namespace {

constexpr std::string_view kProto3 = R"(syntax = "proto3"; package p;
import "google/protobuf/any.proto"; import "google/protobuf/struct.proto";
import "google/protobuf/timestamp.proto"; import "google/protobuf/field_mask.proto";
message A { string s = 1; repeated A a = 2; map<int32, E> m = 3;
  oneof o { double d = 4; bytes b = 5; }
  google.protobuf.Any y = 6; google.protobuf.Value v = 7; google.protobuf.Timestamp t = 8;
  google.protobuf.FieldMask f = 9; message N { repeated sint64 n = 1; } } enum E { Z = 0; })";

constexpr std::string_view kProto2 = R"(message A { required bytes a = 1 [default = "\377"];
  repeated group G = 2 { optional E e = 3 [default = Y, json_name = "x"]; } extensions 5 to 9;
  reserved 4; map<bool, A> m = 10; } extend A { optional A x = 5; } enum E { Y = 1; reserved "a"; }
  service S { rpc R(stream A) returns (A) { option deprecated = true; } })";

Result<std::shared_ptr<const schema::Schema>> Read(std::string_view text) {
  return schema::Parse({.format = schema::Format::kProtobuf, .text = text});
}

const schema::Schema& Known() {
  static const auto known = *Read(kProto3);
  return *known;
}

void CheckSchema(std::string_view text) {
  const auto parsed = Read(text);
  KRONIKA_CHECK(IsUtf8(parsed ? (*parsed)->canonical_text() : parsed.error().text));
  if (!parsed) return;
  const schema::Schema& read = **parsed;
  const auto again = Read(*read.SerializedText());
  KRONIKA_CHECK(again && (*again)->CheckReads(read, schema::Policy::kStrict)->empty());
  // The serialized form lacks unresolved options and imports.
  const std::string& stored = read.canonical_text();
  if (!stored.contains("option ") && !stored.contains('[') && !stored.contains("import "))
    KRONIKA_CHECK((*again)->canonical_text() == stored);
  const auto reread = Read(stored);
  KRONIKA_CHECK(reread && (*reread)->LikenessOf(read, schema::Normalization::kNone) ==
                              schema::Likeness::kIdentical);
  KRONIKA_CHECK(read.CheckReads(read, schema::Policy::kStrict)->empty());
  KRONIKA_CHECK(read.CheckReads(Known(), schema::Policy::kStrict).has_value());
  KRONIKA_CHECK(!read.NormalizedText().empty());
}

}  // namespace

std::vector<std::string> Seeds() {
  const std::string json = R"({"s":"a","a":[{"d":1.5}],"m":{"1":"Z"},"v":{"k":[null,1]},"f":"aB",
    "y":{"@type":"type.googleapis.com/p.A.N","n":[-1]},"t":"2030-01-02T03:04:05Z"})";
  return {"0" + std::string(kProto3),
          "0" + std::string(kProto2),
          R"(0import "confluent/meta.proto"; option (confluent.file_meta) = { tags: ["a"] };)",
          R"(0syntax = "proto3"; package a-b.1c; import "x"; message A { map<bool, A> a_b = 1;
             bool ab = 2 [(x.y).z = { n: [1, -2.5] m <s: "t"> [e.f]: E }]; message N {} })",
          "1" + *FromBase64(*(*Read(kProto2))->SerializedText()),
          "2" + *Known().JsonToPayload(json, ""),
          "3" + json};
}

void Run(std::string_view input) {
  if (input.empty()) return;
  const int kind = input.front() & 3;
  input.remove_prefix(1);
  if (kind < 2) {
    CheckSchema(kind == 0 ? std::string(input) : ToBase64(input));
  } else if (kind == 2) {
    const auto json = Known().PayloadToJson(AsBytes(input));
    KRONIKA_CHECK(Known().Validate(AsBytes(input)) || !json);
  } else if (const auto payload = Known().JsonToPayload(input, "")) {
    KRONIKA_CHECK(Known().Validate(AsBytes(*payload)).has_value());
  }
}

}  // namespace kronika::fuzz
