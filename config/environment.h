// Sorts KRONIKA_* environment variables into keys of the node file and unknown variables. Pure.
#pragma once

#include <string>
#include <string_view>

namespace kronika::config {

// The key that a mistyped `name` most resembles; empty if there is none.
std::string_view NearestKey(std::string_view name);

// The key, possibly mistyped, that the variable is meant to set; empty if there is none.
std::string KeyOfVariable(std::string_view variable);

// For a variable that sets no key. Empty if the variable has another known purpose. The value may
// be a secret, so it is repeated only for a broker or topic config.
std::string UnknownVariableWarning(std::string_view variable, const std::string& value);

}  // namespace kronika::config
