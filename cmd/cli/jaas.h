// The value of sasl.jaas.config: `MODULE required name="value" ...;`. Pure.
#pragma once

#include <string_view>

#include "config/properties.h"

namespace kronika::cmd {

// The options of its one module. kInvalidArgument, which quotes nothing of `text`.
Result<config::Properties> ParseJaas(std::string_view text);

}  // namespace kronika::cmd
