// SchemaEncoder: turns JSON into a key or value in the wire format of one registered schema.
// `kronika topic produce` and the console share it.
//
// Fetch() blocks on the registry. Encode() is pure; any thread.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "client/registry/schema_cache.h"

namespace kronika::client {

struct SchemaChoice {
  std::string subject = {};
  std::optional<std::int32_t> version = kLatestVersion;  // none: chosen by id
  schema::SchemaId id = {};
};

class SchemaEncoder {
 public:
  // `part` is "key" or "value", for errors. kUnsupported: the schema has data rules.
  static Result<SchemaEncoder> Fetch(SchemaCache& schemas, const SchemaChoice& choice,
                                     std::string part);

  schema::Format format() const { return schema_->format(); }
  // `message` is as for Schema::JsonToPayload(). kInvalidArgument names the field.
  Result<std::string> Encode(std::string_view json, std::string_view message) const;

 private:
  std::string part_;
  schema::SchemaId id_;
  SchemaCache::Parsed schema_;
};

}  // namespace kronika::client
