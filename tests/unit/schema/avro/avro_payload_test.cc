// Avro payloads: validation, and the conversion to and from JSON.
#include <gtest/gtest.h>

#include "tests/support/cpp/debezium_envelope.h"
#include "tests/unit/schema/avro/avro_support.h"

namespace kronika::schema::avro_test {
namespace {

using namespace std::string_literals;

void ExpectEncoding(const std::string& type, const std::string& json, const std::string& payload) {
  const Parsed schema = Avro(type);
  EXPECT_TRUE(schema->Validate(AsBytes(payload))) << json;
  EXPECT_EQ(schema->PayloadToJson(AsBytes(payload)).value_or("refused"), json);
  EXPECT_EQ(schema->JsonToPayload(json, "").value_or("refused"), payload) << json;
}

std::string Rewritten(const std::string& type, const std::string& json) {
  const Parsed schema = Avro(type);
  const auto payload = schema->JsonToPayload(json, "");
  return payload ? schema->PayloadToJson(AsBytes(*payload)).value() : payload.error().text;
}

TEST(AvroPayload, EncodesEachType) {
  ExpectEncoding(R"("null")", "null", "");
  ExpectEncoding(R"("boolean")", "true", "\1");
  ExpectEncoding(R"("int")", "-2147483648", "\xFF\xFF\xFF\xFF\x0F");
  ExpectEncoding(R"("long")", "9223372036854775807", "\xFE\xFF\xFF\xFF\xFF\xFF\xFF\xFF\xFF\1");
  ExpectEncoding(R"("float")", "0.1", "\xCD\xCC\xCC\x3D");
  ExpectEncoding(R"("float")", R"("-Infinity")", "\0\0\x80\xFF"s);
  ExpectEncoding(R"("double")", "-0.0", "\0\0\0\0\0\0\0\x80"s);
  ExpectEncoding(R"("string")", "\"\xC3\xA9\\n\"", "\6\xC3\xA9\n");
  ExpectEncoding(R"(["null","bytes"])", R"({"bytes":"a\u00FF"})", "\2\4a\xFF");
  ExpectEncoding(R"({"type":"fixed","name":"F","size":1})", R"("\"")", "\"");
  ExpectEncoding(R"({"type":"enum","name":"E","symbols":["A","B"]})", R"("B")", "\2");
  ExpectEncoding(R"({"type":"array","items":"null"})", "[null,null]", "\4\0"s);
  ExpectEncoding(R"({"type":"map","values":"int"})", R"({"k":1})", "\2\2k\2\0"s);
  ExpectEncoding(Record(Field("next", R"(["null","R"])"), "n.R"),
                 R"({"next":{"n.R":{"next":null}}})", "\2\0"s);
}

TEST(AvroPayload, PlainBytesHaveNoLength) {
  ExpectEncoding(R"("bytes")", R"("abc")", "abc");
}

TEST(AvroPayload, DecimalsAreExactNumbers) {
  const std::string logical = R"("logicalType":"decimal","precision":30,"scale":2})";
  const std::string type = Record(Field("d", R"({"type":"bytes",)" + logical));
  ExpectEncoding(type, R"({"d":1.28})", "\4\0\x80"s);
  ExpectEncoding(type, R"({"d":-1.28})", "\2\x80");
  ExpectEncoding(type, R"({"d":0.00})", "\2\0"s);
  ExpectEncoding(type, R"({"d":{"raw_bytes":""}})", "\0"s);
  ExpectEncoding(R"({"type":"fixed","name":"F","size":13,)" + logical, "-0.01",
                 std::string(13, '\xFF'));
  const std::string large = R"({"d":1234567890123456789012345678.91})";
  EXPECT_EQ(Rewritten(type, large), large);
  EXPECT_EQ(Rewritten(type, R"({"d":1.5e2})"), R"({"d":150.00})");
  EXPECT_EQ(Rewritten(type, R"({"d":{"raw_bytes":"\u0001"}})"), R"({"d":0.01})");
  EXPECT_EQ(Rewritten(type, R"({"d":0.125})"),
            "field d: 0.125 does not fit a decimal with precision 30 and scale 2");
  EXPECT_TRUE(Rewritten(type, R"({"d":1e28})").contains("does not fit"));
}

TEST(AvroPayload, ADecimalInQuotesIsThatNumber) {
  const std::string decimal = R"({"type":"bytes","logicalType":"decimal","precision":6,"scale":2})";
  EXPECT_EQ(Avro(decimal)->JsonToPayload(R"("12.50")", ""), "\4\xE2");
  EXPECT_EQ(Rewritten(decimal, R"("-12")"), "-12.00");
  const std::string optional = "[\"null\"," + decimal + "]";
  EXPECT_EQ(Rewritten(optional, R"("19.99")"), R"({"bytes":19.99})");
  EXPECT_EQ(Rewritten(optional, R"({"bytes":"19.99"})"), R"({"bytes":19.99})");
  for (const char* large : {R"("10000")", R"("0.125")", R"({"bytes":"10000"})"})
    EXPECT_TRUE(Rewritten(optional, large).contains("does not fit a decimal")) << large;
  for (const char* other : {R"("12,50")", R"(" 1")", R"("")", R"("1e")", R"("\u0001")"})
    EXPECT_TRUE(Rewritten(decimal, other).contains("is not a number")) << other;
  // Bytes beyond the precision come back as they were, although they spell a number.
  ExpectEncoding(optional, R"({"bytes":{"raw_bytes":"19.99"}})", "\2\n19.99");
  // The specification writes a default as bytes.
  EXPECT_EQ(Rewritten(Record(Field("d", decimal, R"(,"default":"1")")), "{}"), R"({"d":0.49})");
}

TEST(AvroPayload, NoValueIsRoundedToFitAUnion) {
  const char* const wide = R"(["null","double","long"])";
  const char* const reals = R"(["float","double"])";
  const char* const narrow = R"(["null","float"])";
  const std::string records = "[" + Record(Field("x", R"("float")"), "A") + "," +
                              Record(Field("x", R"("double")"), "B") + "]";
  const std::tuple<std::string, std::string, std::string> cases[] = {
      {wide, "9007199254740993", R"({"long":9007199254740993})"},
      {wide, "9007199254741000000", R"({"long":9007199254741000000})"},
      {wide, "9007199254740992", R"({"double":9.007199254740992E15})"},
      {wide, "0.10000000000000001", R"({"double":0.1})"},
      {wide, "0", R"({"double":0.0})"},
      {reals, "0.123456789012", R"({"double":0.123456789012})"},
      {reals, "0.1", R"({"double":0.1})"},
      {reals, "0.5", R"({"float":0.5})"},
      {reals, R"("NaN")", R"({"float":"NaN"})"},
      {narrow, "0.1", R"({"float":0.1})"},
      {narrow, "16777217",
       "16777217 loses digits as a float; to round it, name the union's branch"},
      {narrow, R"({"float":16777217})", R"({"float":1.6777216E7})"},
      {records, R"({"x":0.123456789012})", R"({"B":{"x":0.123456789012}})"}};
  for (const auto& [type, json, shown] : cases) EXPECT_EQ(Rewritten(type, json), shown) << json;
}

TEST(AvroPayload, AnInvalidDecimalHasOnlyItsBytes) {
  const auto fixed = [](const std::string& attributes) {
    return R"({"type":"fixed","name":"F","size":3,"logicalType":"decimal",)" + attributes + "}";
  };
  const std::string bytes = "\0\0A"s;
  ExpectEncoding(fixed(R"("precision":6,"scale":2)"), "0.65", bytes);
  ExpectEncoding(fixed(R"("precision":6)"), "65", bytes);
  for (const char* invalid : {R"("precision":6,"scale":"2")", R"("precision":6,"scale":2.0)",
                              R"("precision":6,"scale":null)", R"("precision":"6")",
                              R"("precision":1,"scale":2)", R"("precision":7,"scale":2)"}) {
    ExpectEncoding(fixed(invalid), R"({"raw_bytes":"\u0000\u0000A"})", bytes);
    EXPECT_TRUE(Rewritten(fixed(invalid), R"("1.5")").contains("invalid or unsupported"));
  }
}

TEST(AvroPayload, InputMayOmitWrappersAndDefaults) {
  const std::string type =
      Record(Field("a", R"(["null","int","long","string"])") + "," +
             Field("b", R"(["null",{"type":"map","values":"string"}])", R"(,"default":null)"));
  EXPECT_EQ(Rewritten(type, R"({"a":"x"})"), R"({"a":{"string":"x"},"b":null})");
  EXPECT_EQ(Rewritten(type, R"({"b":{"map":"x"},"a":4294967296})"),
            R"({"a":{"long":4294967296},"b":{"map":{"map":"x"}}})");
  EXPECT_EQ(Rewritten(type, R"({"a":{"long":1}})"), R"({"a":{"long":1},"b":null})");
  EXPECT_EQ(Rewritten(type, "{}"), "field a: it is missing, and has no default");
  EXPECT_EQ(Rewritten(type, R"({"a":1,"c":2})"), R"(R has no field "c")");
  EXPECT_EQ(Rewritten(type, R"({"a":true})"), "field a: no branch of the union takes a boolean");
  EXPECT_EQ(Rewritten(type, R"({"a":1,"b":{"k":2}})"),
            R"(field b["k"]: expected string, but found a number)");
  EXPECT_TRUE(Rewritten(R"("int")", "2147483648").contains("within the range of int"));
  EXPECT_TRUE(Rewritten(R"("float")", "1e39").contains("outside the range of float"));
  EXPECT_TRUE(Rewritten(R"("bytes")", R"("\u0100")").contains("U+00FF"));
}

TEST(AvroPayload, RefusesWhatIsNotExactlyOneValue) {
  const std::string ints = R"({"type":"array","items":"int"})";
  const std::string huge = "\xFE\xFF\xFF\xFF\xFF\xFF\xFF\xFF\x7F";
  const std::tuple<std::string, std::string, std::string> cases[] = {
      {R"("int")", "", "ends too early"},
      {R"("int")", "\2\2", "the value ends after 1 of 2 bytes"},
      {R"("int")", "\x80\x80\x80\x80\x10", "2147483648 is not a valid int"},
      {R"("int")", "\x80\x80\x80\x80\x10padding", "2147483648 is not a valid int"},
      {R"("int")", "\x80\x80\x80\x80\x0Fpadding", "the value ends after 5 of"},
      {R"("long")", std::string(9, '\xFF') + "\2", "more than 64 bits"},
      {R"("boolean")", "\2", "2 is not a boolean"},
      {R"("double")", "1234567", "ends too early"},
      {R"("string")", "\1", "the length is -1"},
      {R"("string")", huge, "but 0 bytes are left"},
      {R"(["null"])", "\2", "no branch 1"},
      {R"({"type":"enum","name":"E","symbols":["A"]})", "\2", "no symbol number 1"},
      {ints, huge, "a block states"},
      {ints, "\1\4\2\0"s, "a block has 1 bytes, but states 2"},
      {R"({"type":"array","items":"null"})", huge + '\0', "items that take no bytes"},
      {Record(Field("a", R"("R")")), "", "more than 500 levels"},
      {Record(Field("a", R"(["null","R"])")), std::string(100'000, '\2'), "more than 500 levels"},
      {Record(Field("n", R"("null")") + "," + Field("a", ints)), "\4\2\x80", "field a[1]: the"}};
  for (const auto& [type, payload, error] : cases) {
    EXPECT_TRUE(FailsWith(Avro(type)->Validate(AsBytes(payload)), error)) << type;
    EXPECT_TRUE(FailsWith(Avro(type)->PayloadToJson(AsBytes(payload)), error)) << type;
  }
  EXPECT_EQ(Avro(ints)->PayloadToJson(AsBytes("\1\2\2\2\4\0"s)), "[1,2]");
}

TEST(AvroPayload, AStringThatIsNotUtf8IsInvalid) {
  const Parsed schema = Avro(Record(Field("s", R"("string")") + "," + Field("d", R"("double")")));
  for (std::size_t size = 1; size < 20; ++size) {
    for (std::size_t bad = 0; bad < size; ++bad) {
      std::string payload = static_cast<char>(2 * size) + std::string(size, 'a') +
                            "\xFF"
                            "1234567";
      EXPECT_TRUE(schema->Validate(AsBytes(payload)));
      payload[1 + bad] = '\xFF';
      EXPECT_TRUE(FailsWith(schema->Validate(AsBytes(payload)), "field s: the string is not"));
    }
  }
  EXPECT_FALSE(Avro(R"("string")")->Validate(AsBytes("\4a\xFF")));
  EXPECT_FALSE(Avro(R"("string")")->PayloadToJson(AsBytes("\4a\xFF")));
}

TEST(AvroPayload, WorkIsBoundedByThePayload) {
  const Parsed exponential = Avro(Chain(60, 2, ""));
  EXPECT_TRUE(exponential->Validate({}));
  EXPECT_TRUE(FailsWith(exponential->PayloadToJson({}), "bytes as JSON"));
  const Reference chain{"R", Avro(Chain(400, 1, Field("x", R"("int")")))};
  const Parsed nested = Avro(R"({"type":"array","items":"T399"})", {chain});
  EXPECT_TRUE(nested->Validate(AsBytes("\2\0\0"s)));
  EXPECT_TRUE(FailsWith(nested->Validate(AsBytes("\4\0\0\0"s)), "16 records for each byte"));

  // Each level tries two branches, and the innermost value fits neither.
  const std::string second = Record(Field("a", R"(["R","S"])"), "S");
  std::string json = "1";
  for (int i = 0; i < 60; ++i) json = R"({"a":)" + json + "}";
  EXPECT_TRUE(
      Rewritten(Record(Field("a", "[\"R\"," + second + "]")), json).contains("too complex"));
}

TEST(AvroPayload, DebeziumEnvelope) {
  const Parsed schema = Avro(test::kDebeziumEnvelope);
  EXPECT_EQ(Avro(schema->canonical_text())->canonical_text(), schema->canonical_text());
  EXPECT_EQ(schema->RecordName({}), "shop.public.orders.Envelope");
  const std::string payload = schema->JsonToPayload(test::kDebeziumUpdate, "").value();
  const std::string json = schema->PayloadToJson(AsBytes(payload)).value();
  EXPECT_TRUE(json.contains(R"("after":{"shop.public.orders.Value":{"id":1000417,)")) << json;
  EXPECT_TRUE(json.contains(R"("total":1249.90,)")) << json;
  EXPECT_TRUE(json.contains(R"("snapshot":{"string":"false"})")) << json;
  EXPECT_EQ(schema->JsonToPayload(json, ""), payload);
}

}  // namespace
}  // namespace kronika::schema::avro_test
