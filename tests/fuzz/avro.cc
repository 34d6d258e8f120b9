// Fuzz target: an Avro schema, a zero byte, and data. The data is tried as a payload, as JSON, and
// as a second schema. A canonical text is a fixed point, and a value survives its way through JSON.
#include "base/buffer.h"
#include "base/check.h"
#include "base/text/split.h"
#include "schema/avro/avro_schema.h"
#include "tests/fuzz/text_target.h"

namespace kronika::fuzz {
namespace {

using schema::ParseAvro;

void CheckTexts(const schema::Schema& parsed) {
  const auto again = ParseAvro({.text = parsed.canonical_text()});
  KRONIKA_CHECK(again && (*again)->canonical_text() == parsed.canonical_text());
  KRONIKA_CHECK(ParseAvro({.text = parsed.NormalizedText()}).has_value());
}

void CheckValue(const schema::Schema& parsed, std::string_view data) {
  const Result<std::string> encoded = parsed.JsonToPayload(data, "");
  const Bytes payload = AsBytes(encoded ? *encoded : data);
  const bool valid = parsed.Validate(payload).has_value();
  KRONIKA_CHECK(valid || !encoded);
  const auto json = parsed.PayloadToJson(payload);
  KRONIKA_CHECK(json || !valid || json.error().text.starts_with("the value"));
  if (!json || json->size() > 4096) return;
  const auto again = parsed.JsonToPayload(*json, "");
  // A decimal with leading zeros, or a map with a repeated key, need not give the same bytes.
  KRONIKA_CHECK(again && parsed.Validate(AsBytes(*again)));
}

}  // namespace

std::vector<std::string> Seeds() {
  const std::string all = R"({"type":"record","name":"a.R","aliases":["S"],"fields":[
{"name":"e","type":{"type":"enum","name":"E","symbols":["A","B"],"default":"A"},"default":"B"},
{"name":"f","type":{"type":"fixed","name":"F","size":2,"logicalType":"decimal","precision":4}},
{"name":"m","type":{"type":"map","values":["float","bytes"]},"aliases":["n"],"default":{"k":1.5}},
{"name":"r","type":{"type":"array","items":"R"},"order":"ignore","doc":"d","default":[]}]})";
  const std::string zero(1, '\0');
  return {all + zero + R"({"f":12,"r":[{"f":"ab"}]})", all + zero + "\2ab" + zero + zero,
          all + zero + all, R"(["null","long","string"])" + zero + "\4\2a"};
}

void Run(std::string_view input) {
  const std::string_view text = TakePart(input, '\0');
  auto parsed = ParseAvro({.text = text});
  if (parsed) {
    CheckTexts(**parsed);
  } else {
    parsed = ParseAvro({.text = text, .origin = schema::Origin::kStored});
  }
  if (!parsed) return;
  CheckValue(**parsed, input);
  const schema::Reference reference{.name = "first", .schema = *parsed};
  auto other = ParseAvro({.text = input});
  if (!other) other = ParseAvro({.text = input, .references = {&reference, 1}});
  if (other) IgnoreError((*other)->CheckReads(**parsed, schema::Policy::kStrict), "may be busy");
}

}  // namespace kronika::fuzz
