// Converts between a message's bytes and Protobuf's JSON mapping, with the schema's field names.
//
// Pure; any thread. Both fail with kInvalidArgument, and name the field or the limit.
#pragma once

#include <string>
#include <string_view>

#include "base/result.h"
#include "schema/protobuf/file_pool.h"
#include "schema/protobuf/library.h"

namespace kronika::schema {

// `type` is a message of `pool`.
Result<std::string> MessageToJson(const FilePool& pool, const pb::Descriptor& type,
                                  std::string_view bytes);
Result<std::string> JsonToMessage(const FilePool& pool, const pb::Descriptor& type,
                                  std::string_view json);

}  // namespace kronika::schema
