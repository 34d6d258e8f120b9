// A JAAS configuration file: `SECTION { MODULE required name="value"; ... }; ...`. Pure.
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

namespace kronika::cmd::container {

// The modules of each section, in the form of sasl.jaas.config.
using JaasSections = std::map<std::string, std::vector<std::string>>;

// kInvalidArgument, which quotes nothing of `text`.
Result<JaasSections> ParseJaasFile(std::string_view text);

}  // namespace kronika::cmd::container
