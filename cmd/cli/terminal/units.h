// Durations and sizes with units, for configs and options that take plain numbers.
//
// Pure; any thread.
#pragma once

#include <string>
#include <string_view>

namespace kronika::cmd {

// Converts `value` to the unit in the name of a config or option: "7d" for "retention.ms" is
// "604800000". GB is 10^9 bytes, and GiB 2^30. Any other value is returned unchanged, for its
// reader to accept or refuse. That includes a duration that would have to be rounded.
std::string ExpandUnits(std::string_view name, const std::string& value);

}  // namespace kronika::cmd
