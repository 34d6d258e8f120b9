// Schemas as people read them, and the lines in which two of them differ.
//
// Pure; any thread.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "schema/schema.h"

namespace kronika::schema {

// Avro and JSON Schemas are indented. Any other text stays as it is.
std::string DisplayText(Format format, std::string_view text);

struct DiffLine {
  enum class Change : std::uint8_t { kNone, kRemoved, kAdded };
  Change change = Change::kNone;
  std::string_view text;  // without its line feed
};

struct TextVersions {
  std::string_view before;
  std::string_view after;
};

// All lines of both texts, as views of them. The changes are the fewest possible, up to 2,000;
// beyond that, everything between the common start and the common end counts as changed.
std::vector<DiffLine> DiffLines(TextVersions texts);

}  // namespace kronika::schema
