// The vendors' settings do not apply to a volume that an earlier image created (see volume.h). This
// finds those that must not be ignored. Pure.
#pragma once

#include <string>
#include <vector>

#include "cmd/kronika/image/settings.h"

namespace kronika::cmd::container {

// The variables of the settings that may restrict clients or keep data, sorted.
std::vector<std::string> FindProtectiveVariables(const Settings& settings);

}  // namespace kronika::cmd::container
