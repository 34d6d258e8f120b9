// Adjusts the declarations that Confluent's registry stores and the linked library would refuse.
// None of it changes the bytes of a record.
//
// Pure; any thread.
#pragma once

#include <string>
#include <string_view>

#include "schema/protobuf/library.h"

namespace kronika::schema {

// Gives similar proto3 fields their stand-ins (stand_in_names.h), names the entry of each map as
// protoc does, and moves the zero of a proto3 enum to its front.
void RepairProtoFile(pb::FileDescriptorProto& file);

// Corrects what Confluent's printer writes and protoc cannot parse: a bytes field's default without
// quotes, a large floating-point default as an integer, and an empty `extend` or `oneof`.
std::string RepairConfluentsText(std::string_view text);

// Of the empty message that keeps the index of a map's entry in our texts (file_printer.h).
std::string PlaceholderName(std::string_view entry_name);
// Puts the entries back in those places. Returns whether there was any.
bool ReplacePlaceholders(pb::FileDescriptorProto& file);

// Whether a text has declared this message with `option map_entry = true`, as Java's clients do.
bool IsSpelledOutEntry(const pb::DescriptorProto& message);

// The JSON name of a field that sets none. Some compilers write it into every descriptor.
std::string DefaultJsonName(std::string_view field_name);

}  // namespace kronika::schema
