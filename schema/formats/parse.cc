// Parse() of schema.h. It has a folder of its own, since the formats' folders include that header.
#include <fmt/format.h>

#include <utility>

#include "schema/avro/avro_schema.h"
#include "schema/json/json_schema.h"
#include "schema/protobuf/protobuf_schema.h"
#include "schema/schema.h"

namespace kronika::schema {

Result<std::shared_ptr<const Schema>> Parse(const Source& source) {
  if (source.text.size() > kSchemaBytesMax) {
    return Fail(ErrorCode::kInvalidArgument, fmt::format("the schema has {} bytes; the limit is {}",
                                                         source.text.size(), kSchemaBytesMax));
  }
  for (const Reference& reference : source.references) {
    if (reference.schema->format() == source.format) continue;
    return Fail(ErrorCode::kInvalidArgument,
                fmt::format("the reference {} has the type {}, but this schema has the type {}",
                            reference.name, Name(reference.schema->format()), Name(source.format)));
  }
  switch (source.format) {
    case Format::kAvro:
      return ParseAvro(source);
    case Format::kProtobuf:
      return ParseProtobuf(source);
    case Format::kJson:
      return ParseJsonSchema(source);
  }
  std::unreachable();
}

}  // namespace kronika::schema
