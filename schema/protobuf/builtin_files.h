// The files that a Protobuf schema may import without a reference, because Confluent's serializers
// do not register them: google/protobuf/*, google/type/*, confluent/meta.proto, confluent/type/*.
//
// Pure; any thread.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "schema/protobuf/library.h"

namespace kronika::schema {

// Declares the standard options. Ours also has those that were added after Protobuf 3.21.
inline constexpr std::string_view kDescriptorFile = "google/protobuf/descriptor.proto";
// Declares the options confluent.file_meta, confluent.field_meta and so on, all with one number.
inline constexpr std::string_view kMetaFile = "confluent/meta.proto";
inline constexpr int kMetaOptionNumber = 1088;

std::optional<pb::FileDescriptorProto> FindBuiltinFile(const std::string& path);

}  // namespace kronika::schema
