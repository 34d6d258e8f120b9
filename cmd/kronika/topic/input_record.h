// InputRecord: one line of the input of `topic produce`, parsed.
//
// Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/result.h"

namespace kronika::cmd {

struct InputRecord {
  std::optional<std::int64_t> partition = {};
  std::optional<std::int64_t> timestamp = {};
  std::optional<std::string> key = {};
  std::optional<std::string> value = {};
  std::vector<std::pair<std::string, std::optional<std::string>>> headers = {};
  // Protobuf message types, for parts that have a schema.
  std::string key_message = {};
  std::string value_message = {};
};

// Reads a line of `topic consume --format json`. Only the value is required. kInvalidArgument.
Result<InputRecord> ParseJsonRecord(std::string_view line);

}  // namespace kronika::cmd
