// The broker configs of the group coordinator, whose names begin with "group.". They are part of
// BrokerConfigs().
#pragma once

#include <span>

#include "metadata/configs/config_definition.h"

namespace kronika::metadata {

// Sorted by name.
std::span<const ConfigDefinition> CoordinatorConfigs();

}  // namespace kronika::metadata
