// Raw options: those that cannot be resolved, mostly because the schema has no reference for the
// file that declares them. They tell schemas apart all the same, so they are kept as text.
//
// The text travels with the declaration's other options, in a field whose number Protobuf reserves.
// It does not depend on layout, separators, quotes, the spelling of numbers or the order of fields.
//
// Pure; any thread.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "schema/protobuf/library.h"

namespace kronika::schema {

// The first part of an option's name, as in "deprecated" or "(validate.rules)".
std::string OptionName(const pb::UninterpretedOption& option);

// Makes each option raw whose OptionName() is chosen, except `allow_alias` and `map_entry`, without
// which declarations are invalid. Returns whether there was any.
bool MakeOptionsRaw(pb::FileDescriptorProto& file,
                    const std::function<bool(const std::string& name)>& is_chosen);

// "name = value" for each raw one among a declaration's options, sorted by name.
std::vector<std::string> RawOptionsOf(const pb::Message& options);

// For descriptors that come from or go to a client.
void RemoveRawOptions(pb::FileDescriptorProto& file);

}  // namespace kronika::schema
