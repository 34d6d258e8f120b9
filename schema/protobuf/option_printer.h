// Prints the options and string literals of a .proto file.
//
// Pure; any thread.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "schema/protobuf/library.h"

namespace kronika::schema {

// Returns "name = value" for each option that `pool` declares, in the order of their numbers, and
// then for each raw one (raw_options.h). `factory` makes the pool's messages.
std::vector<std::string> PrintOptions(const pb::Message& options, const pb::DescriptorPool& pool,
                                      pb::MessageFactory& factory);

// Returns `bytes` in quotes. The literal is always UTF-8.
std::string QuoteProtoString(std::string_view bytes);

}  // namespace kronika::schema
