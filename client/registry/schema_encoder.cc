// See schema_encoder.h.
#include "client/registry/schema_encoder.h"

#include <fmt/format.h>

namespace kronika::client {

Result<SchemaEncoder> SchemaEncoder::Fetch(SchemaCache& schemas, const SchemaChoice& choice,
                                           std::string part) {
  const RegistryClient& registry = schemas.client();
  KRONIKA_ASSIGN(const auto found, choice.version
                                       ? registry.GetVersion(choice.subject, *choice.version)
                                       : registry.GetById(choice.id, choice.subject));
  // Fields that a rule encrypts would be written in the clear.
  if (found.has_data_rules) {
    return Fail(ErrorCode::kUnsupported,
                "the schema has data rules, such as field encryption, which Kronika cannot "
                "apply; use a serializer that supports them");
  }
  SchemaEncoder out;
  out.part_ = std::move(part);
  out.id_ = choice.version ? schema::SchemaId(found.id) : choice.id;
  KRONIKA_ASSIGN(out.schema_, schemas.Parse(found.schema));
  return out;
}

Result<std::string> SchemaEncoder::Encode(std::string_view json, std::string_view message) const {
  const auto payload = schema_->JsonToPayload(json, message);
  if (payload) return schema::Frame(id_, *payload);
  if (payload.error().code == ErrorCode::kUnsupported)
    return Fail(ErrorCode::kInvalidArgument, payload.error().text,
                "schema " + schema::Describe(id_));
  return Fail(ErrorCode::kInvalidArgument,
              fmt::format("the {} does not match schema {}: {}", part_, schema::Describe(id_),
                          payload.error().Describe()));
}

}  // namespace kronika::client
