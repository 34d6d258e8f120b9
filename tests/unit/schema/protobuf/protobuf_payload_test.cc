// Protobuf payloads: their message indexes, their check, and their JSON.
#include <fmt/format.h>
#include <gtest/gtest.h>

#include <string>

#include "base/buffer.h"
#include "schema/schema.h"

namespace kronika::schema::protobuf_payload_test {
namespace {

using namespace std::string_literals;

std::shared_ptr<const Schema> Read(std::string_view text, Origin origin = Origin::kNew) {
  return Parse({.format = Format::kProtobuf, .text = text, .origin = origin}).value();
}

std::string Text(const Result<std::string>& result) {
  return result ? *result : result.error().text;
}

std::string LengthDelimited(char tag, const std::string& value) {
  std::string out(1, tag);
  std::size_t size = value.size();
  for (; size >= 0x80; size >>= 7) out += static_cast<char>(size | 0x80);
  return out + static_cast<char>(size) + value;
}

class ProtobufPayloadTest : public testing::Test {
 protected:
  std::string Problem(const std::string& payload) const {
    const Status status = schema_->Validate(AsBytes(payload));
    return status ? "" : status.error().text;
  }
  std::string ToJson(const std::string& payload) const {
    return Text(schema_->PayloadToJson(AsBytes(payload)));
  }
  std::string NameOf(const std::string& payload) const {
    return Text(schema_->RecordName(AsBytes(payload)));
  }

  std::shared_ptr<const Schema> schema_ = Read(R"(
    syntax = "proto3"; package shop;
    import "google/protobuf/any.proto"; import "google/protobuf/timestamp.proto";
    message Order {
      string order_id = 1; Order parent = 2; repeated sint64 counts = 3;
      map<string, int32> tags = 4; google.protobuf.Timestamp at = 5; google.protobuf.Any extra = 6;
      message Line { bool gift = 1; }
    }
    message Refund { bytes reason = 1; })");
};

TEST_F(ProtobufPayloadTest, IndexesSelectTheMessage) {
  EXPECT_EQ(NameOf("\0"s), "shop.Order");
  EXPECT_EQ(NameOf("\2\0"s), "shop.Order");
  EXPECT_EQ(NameOf("\2\2"s), "shop.Refund");
  EXPECT_EQ(NameOf("\4\0\2"s), "shop.Order.Line");  // after the entry of the map
  EXPECT_EQ(NameOf("\4\0\0"s), "shop.Order.Line");  // by a serializer that does not count entries
  EXPECT_EQ(NameOf("\2\4"s), "the schema has no message with the index 2");
  EXPECT_EQ(NameOf("\4\0\4"s), "shop.Order has no message with the index 2");
  for (const std::string& payload : {""s, "\1"s, "\2"s, "\xfe\xff\xff\xff\x07\0"s})
    EXPECT_EQ(NameOf(payload), "the payload does not begin with Protobuf message indexes");
}

// As release 0.4.0 printed it. Java's serializer counted Created as 0, and the others as 1.
constexpr std::string_view kAmbiguous = R"(syntax = "proto3";

message Order {
  map<string, string> labels = 1;
  message Created {
    string customer = 1;
  }
  message Cancelled {
    string reason = 1;
    int32 code = 2;
  }
}
)";

constexpr std::string_view kTie =
    "the message type is ambiguous: it can be Order.Created or Order.Cancelled";

TEST_F(ProtobufPayloadTest, RecordsOfAnAmbiguousTextAreReadByWhatFits) {
  schema_ = Read(kAmbiguous, Origin::kStored);
  EXPECT_EQ(NameOf("\4\0\0"s), "Order.Created");
  EXPECT_EQ(NameOf("\4\0\4"s), "Order.Cancelled");
  const std::string both_fit = "\4\0\2\x0a\1x"s;
  EXPECT_TRUE(ToJson(both_fit).starts_with(kTie)) << ToJson(both_fit);
  EXPECT_TRUE(NameOf(both_fit).starts_with(kTie));
  EXPECT_EQ(Problem(both_fit), "");
  EXPECT_EQ(ToJson("\4\0\2\x0a\1x\x10\7"s), R"({"reason":"x","code":7})");
  EXPECT_EQ(Problem("\4\0\2\x08\1"s).substr(0, 22), "Order.Created.customer");
  EXPECT_TRUE(Text(schema_->JsonToPayload("{}", "Order.Created")).starts_with(kTie));
  EXPECT_EQ(schema_->JsonToPayload("{}", "Order.Cancelled"), "\4\0\4"s);
  // So is a source file that was imported.
  schema_ = Read("// Orders.\n" + std::string(kAmbiguous), Origin::kStored);
  EXPECT_TRUE(NameOf(both_fit).starts_with(kTie));
  // A new schema has only one reading.
  schema_ = Read(kAmbiguous);
  EXPECT_EQ(NameOf("\4\0\2\x0a\1x\x10\7"s), "Order.Created");
}

TEST_F(ProtobufPayloadTest, AnotherRegistrysTextIsCountedAsItStands) {
  std::string confluents(kAmbiguous);
  confluents.insert(confluents.find("  message Created"), "\n");
  const auto stored = Read(confluents, Origin::kStored);
  for (const auto& each : {stored, Read(*stored->SerializedText())}) {
    schema_ = each;
    EXPECT_EQ(NameOf("\4\0\0"s), "Order.Created");
    EXPECT_EQ(NameOf("\4\0\2\x10\7"s), "Order.Cancelled");
    EXPECT_EQ(schema_->JsonToPayload(R"({"code":7})", "Order.Cancelled"), "\4\0\2\x10\7"s);
  }
  schema_ = stored;
  EXPECT_EQ(NameOf("\4\0\4"s), "Order.Cancelled");  // by a serializer that counts the entry
  EXPECT_TRUE(NameOf("\4\0\2\x0a\1x"s).starts_with(kTie));
}

// The source file may have had any of the maps before the message.
TEST_F(ProtobufPayloadTest, APrinterMayHaveMovedOnlySomeOfTheMaps) {
  schema_ = Read(R"(syntax = "proto3"; message M {
      map<string, bool> x = 1; map<string, bool> y = 2;
      message A { bool a = 1; } message B { bool b = 2; } message C { bool c = 3; } })",
                 Origin::kStored);
  EXPECT_EQ(NameOf("\4\0\4\x08\1"s), "M.A");
  EXPECT_EQ(NameOf("\4\0\4\x10\1"s), "M.B");
  EXPECT_EQ(NameOf("\4\0\4\x18\1"s), "M.C");
  EXPECT_EQ(NameOf("\4\0\x0a"s), "M has no message with the index 5");
}

TEST_F(ProtobufPayloadTest, AFileThatOnlyReexportsAnotherHasItsMessages) {
  schema_ = Read("import public 'google/type/datetime.proto';");
  EXPECT_EQ(NameOf("\2\2"s), "google.type.TimeZone");
  EXPECT_EQ(schema_->JsonToPayload(R"({"id":"a"})", "TimeZone"), "\2\2\x0a\1a"s);
}

TEST_F(ProtobufPayloadTest, SimilarFieldsAndHyphensConvert) {
  schema_ = Read(R"(syntax = "proto3"; package my-db; import "google/protobuf/any.proto";
    message Value { bool deleted = 1; string __deleted = 2; int32 user_name = 3; int32 userName = 4;
                    map<string, Value> username = 5; google.protobuf.Any any = 6; })");
  const std::string json =
      R"({"deleted":true,"__deleted":"no","user_name":3,"userName":4,"username":{"k":{}},)"
      R"("any":{"@type":"type.googleapis.com/my-db.Value","__deleted":"yes"}})";
  EXPECT_EQ(ToJson(Text(schema_->JsonToPayload(json, "my-db.Value"))), json);
  EXPECT_EQ(NameOf("\0"s), "my-db.Value");
  EXPECT_EQ(Problem("\0\x12\1\xff"s), "my-db.Value.__deleted: the string is not UTF-8");
}

TEST_F(ProtobufPayloadTest, AnExtensionOfAnImportedMessageIsChecked) {
  schema_ = Read(R"(import "google/protobuf/descriptor.proto";
                    message A { optional google.protobuf.FileOptions options = 1; }
                    extend google.protobuf.FileOptions { optional string x = 1000; })");
  EXPECT_TRUE(Problem("\0\x0a\3\xc0\x3e\1"s).starts_with("A.options.x: the wire type is 0"));
}

TEST_F(ProtobufPayloadTest, JsonBecomesAPayloadAndComesBack) {
  const std::string json =
      R"({"order_id":"é","counts":["-1","9007199254740993"],"tags":{"a":1,"b":2},)"
      R"("at":"2030-01-02T03:04:05Z",)"
      R"("extra":{"@type":"type.googleapis.com/shop.Refund","reason":"AP8="}})";
  EXPECT_EQ(ToJson(Text(schema_->JsonToPayload(json, ""))), json);
  EXPECT_EQ(schema_->JsonToPayload(R"({"orderId":"a"})", ""), "\0\x0a\1a"s);
  EXPECT_EQ(schema_->JsonToPayload(R"({"gift":true})", "Order.Line"), "\4\0\2\x08\1"s);
  EXPECT_EQ(schema_->JsonToPayload("{}", "shop.Refund"), "\2\2"s);
}

TEST_F(ProtobufPayloadTest, EqualValuesGetEqualBytes) {
  EXPECT_EQ(Text(schema_->JsonToPayload(R"({"tags":{"b":2,"a":1},"order_id":""})", "")),
            "\0\x22\5\x0a\1a\x10\1\x22\5\x0a\1b\x10\2"s);
}

TEST_F(ProtobufPayloadTest, JsonThatDoesNotFitNamesTheField) {
  EXPECT_TRUE(Text(schema_->JsonToPayload(R"({"nope":1})", "")).contains("nope"));
  EXPECT_TRUE(Text(schema_->JsonToPayload(R"({"counts":["x"]})", "")).contains("counts"));
  EXPECT_TRUE(Text(schema_->JsonToPayload("{}", "Nope")).contains("no message Nope"));
  EXPECT_FALSE(schema_->JsonToPayload("{order_id:'a'}", ""));
}

TEST_F(ProtobufPayloadTest, ABadPayloadNamesTheField) {
  EXPECT_EQ(Problem("\0\x12\3\x0a\1\xff"s), "shop.Order.parent.order_id: the string is not UTF-8");
  EXPECT_EQ(Problem("\0\x0a\xff\xff\xff\xff\x0f"s),
            "shop.Order.order_id: the value is longer than the remaining data");
  EXPECT_EQ(Problem("\0\x08\1"s),
            "shop.Order.order_id: the wire type is 0, but a string has the wire type 2");
  EXPECT_EQ(Problem("\0\x1a\1\x80"s), "shop.Order.counts: a varint is cut off or too long");
  EXPECT_EQ(Problem("\0\0\0"s), "shop.Order: a field number is invalid");
  EXPECT_EQ(Problem("\0\x7b\x08\1"s), "shop.Order.15: the data ends inside a message");
  EXPECT_EQ(Problem("\0\x7c"s), "shop.Order.15: the wire type 4 is invalid here");
}

TEST_F(ProtobufPayloadTest, UnknownFieldsAndBothFormsOfRepeatedNumbersPass) {
  const std::string payload = "\0\x18\1\x78\5\x7b\x08\1\x7c\x1a\2\2\3"s;
  EXPECT_EQ(Problem(payload), "");
  EXPECT_EQ(ToJson(payload), R"({"counts":["-1","1","-2"]})");
}

TEST_F(ProtobufPayloadTest, ARequiredFieldMustBePresent) {
  schema_ = Read("message A { optional group G = 1 { required int32 id = 2; } }");
  EXPECT_EQ(Problem("\0\x0b\x10\1\x0c"s), "");
  EXPECT_EQ(Problem("\0\x0b\x0c"s), "A.g.id: this required field is missing");
}

TEST_F(ProtobufPayloadTest, WhatTheConverterWouldMisreadHasNoJsonForm) {
  const std::pair<const char*, std::string> cases[] = {
      {"message A { optional int32 id = 1; optional group G = 2 { optional int32 x = 1; } }",
       "\0\x13\x08\7\x14"s},
      {"message A { extensions 1 to 9; } extend A { optional int32 x = 1; }", "\0\x08\7"s},
      {"message A { option message_set_wire_format = true; extensions 4 to max; }", "\0"s},
      {R"(syntax = "proto3"; package google.protobuf; message Struct { int32 a = 1; })",
       "\0\x08\1"s}};
  for (const auto& [text, payload] : cases) {
    schema_ = Read(text);
    EXPECT_EQ(Problem(payload), "") << text;
    EXPECT_TRUE(ToJson(payload).contains("has no JSON form")) << text;
  }
}

TEST_F(ProtobufPayloadTest, NestingIsBoundedAlsoThroughAny) {
  std::string parents;
  std::string anys;
  for (int i = 0; i < 200; ++i) {
    parents = LengthDelimited(0x12, parents);
    anys = LengthDelimited(0x32, LengthDelimited(0x0a, "type.googleapis.com/shop.Order") +
                                     LengthDelimited(0x12, anys));
  }
  EXPECT_TRUE(Problem('\0' + parents).ends_with("more than 100 nested messages"));
  EXPECT_EQ(Problem('\0' + anys), "");
  EXPECT_TRUE(ToJson('\0' + anys).ends_with("more than 100 nested messages"));
}

TEST_F(ProtobufPayloadTest, APayloadThatWouldFillTheMemoryIsNotConverted) {
  std::string text = "syntax = 'proto3'; message Wide { repeated Wide items = 1;";
  for (int i = 2; i <= 2000; ++i) text += fmt::format("double d{0} = {0};", i);
  schema_ = Read(text + "}");
  std::string payload(1, '\0');
  for (int i = 0; i < 400'000; ++i) payload += "\x0a\0"s;
  EXPECT_EQ(Problem(payload), "");
  EXPECT_EQ(ToJson(payload), "this Wide would take more than 64 MiB of memory to convert");
}

}  // namespace
}  // namespace kronika::schema::protobuf_payload_test
