// Lists of what a built .proto file declares, at any depth.
//
// Pure; any thread.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "schema/protobuf/library.h"

namespace kronika::schema {

// Each before those that are nested in it.
std::vector<const pb::Descriptor*> MessagesOf(const pb::FileDescriptor& file);

// Of all messages, and the extensions.
std::vector<const pb::FieldDescriptor*> FieldsOf(const pb::FileDescriptor& file);

// One line for each field and enum value of the imported types that the file's records can contain.
// `records` declares their types: it is `file`, or the one that `file` re-exports.
std::set<std::string> ImportedMembersOf(const pb::FileDescriptor& file,
                                        const pb::FileDescriptor& records);

}  // namespace kronika::schema
