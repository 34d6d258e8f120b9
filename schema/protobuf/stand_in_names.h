// Stand-ins for names that clients use and that the linked Protobuf library refuses: packages with
// a hyphen or a leading digit, which Kafka Connect takes from tables, and proto3 fields that differ
// only in case or underscores, such as `deleted` and `__deleted`.
//
// Descriptors hold the stand-ins. Every text that leaves this folder passes through RealNames().
//
// Pure; any thread.
#pragma once

#include <string>
#include <string_view>

#include "schema/protobuf/library.h"

namespace kronika::schema {

// Every stand-in contains this word, so a schema must not.
inline constexpr std::string_view kStandInMark = "Qx7Zk9Vj";

// For a package, or the full name of a type. Most names stay as they are.
std::string StandInForName(std::string_view name);
// What is appended to the name of the field with this number.
std::string StandInSuffix(int field_number);

// Puts stand-ins into the text of a .proto file, for packages and for the option values -inf and
// -nan, at which the library's parser stops.
std::string WithStandIns(std::string_view text);
// The same for packages in a file that came as a descriptor.
void PutStandIns(pb::FileDescriptorProto& file);

std::string RealNames(std::string text);
void PutRealNames(pb::FileDescriptorProto& file);

}  // namespace kronika::schema
