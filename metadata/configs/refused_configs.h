// Broker configs that Kafka changes while it runs and that cannot be set here, each with the way
// out. The tables of configs have the rest.
//
// Any thread: constants.
#pragma once

#include <span>
#include <string_view>

namespace kronika::metadata {

struct RefusedConfig {
  std::string_view name;  // or the beginning of many, then with a `*` at its end
  std::string_view why;
};
// Sorted by name.
std::span<const RefusedConfig> RefusedConfigs();

// Null: the name is not one of them.
const RefusedConfig* FindRefusedConfig(std::string_view name);

}  // namespace kronika::metadata
