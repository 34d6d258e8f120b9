// Fuzz target: two JSON Schemas, separated by a line feed; the second may refer to the first as
// "first". Every schema reads itself, and comparisons end with findings in UTF-8 or at their limit.
// The second text is also validated as a payload of the first.
#include "base/buffer.h"
#include "base/check.h"
#include "base/text/utf8.h"
#include "schema/schema.h"
#include "tests/fuzz/text_target.h"

namespace kronika::fuzz {
namespace {

using schema::Policy;

void Compare(const schema::Schema& reader, const schema::Schema& writer) {
  for (const Policy policy : {Policy::kStrict, Policy::kLenient}) {
    const auto found = reader.CheckReads(writer, policy);
    if (!found) continue;
    KRONIKA_CHECK(&reader != &writer || found->empty());
    for (const auto& [rule, path, description] : *found) KRONIKA_CHECK(IsUtf8(path + description));
  }
}

}  // namespace

std::vector<std::string> Seeds() {
  return {
      R"({"type":"object","properties":{"a":{"$ref":"#"},"b":{"enum":[1,"x",[{}]]}},"required":["b"]}
{"patternProperties":{"^a":{"$ref":"first#/properties/b"}},"additionalProperties":false})",
      R"({"oneOf":[{"minimum":1,"multipleOf":0.5},{"items":[true],"contains":{"const":2}}]}
{"anyOf":[{"not":{"maxLength":3}},{"if":{"type":"array"},"then":{"uniqueItems":true}}]})",
      R"({"$id":"http://a/b/c","$defs":{"d":{"$id":"../d","$anchor":"e"}},"$ref":"/d#e"}
{"$schema":"/draft-07/","dependencies":{"a":["b"],"c":{}},"propertyNames":{"pattern":"a"}})"};
}

void Run(std::string_view input) {
  const std::size_t end = std::min(input.find('\n'), input.size());
  const auto first =
      schema::Parse({schema::Format::kJson, input.substr(0, end), {}, schema::Origin::kStored});
  if (!first) return;
  Compare(**first, **first);
  const Status valid = (*first)->Validate(AsBytes(input.substr(end)));
  KRONIKA_CHECK(valid || !valid.error().text.starts_with("the validator failed"));
  const schema::Reference references[] = {{"first", *first}};
  const auto second = schema::Parse({schema::Format::kJson, input.substr(end), references});
  if (!second) return;
  Compare(**first, **second);
  Compare(**second, **first);
}

}  // namespace kronika::fuzz
