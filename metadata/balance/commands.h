// What an operator decides about balancing. Pure; any thread.
//
// Both give no records if nothing changes.
#pragma once

#include <cstdint>
#include <string_view>

#include "metadata/image/image.h"

namespace kronika::metadata {

// kInvalidArgument: no mode has that name.
Result<Records> SetBalanceMode(const Image& image, std::string_view name);

// Lets the planner move a partition again, or with kAllPartitions a whole topic. kNotFound.
Result<Records> ReleasePins(const Image& image, std::string_view topic, std::int32_t partition);

}  // namespace kronika::metadata
