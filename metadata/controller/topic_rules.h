// Rules for the names and configs in a request for a topic, as Kafka has them. Where the replicas
// go is placement.h's.
//
// Pure functions; any thread. Source: Kafka's Topic name rules (1 to 249 of [a-zA-Z0-9._-], not "."
// or "..", and no two names that differ only in '.' and '_', because metric names could not tell
// them apart).
#pragma once

#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "metadata/controller/controller.h"

namespace kronika::metadata {

inline constexpr std::size_t kTopicNameBytesMax = 249;

// None = fine. Also refuses names that collide with an existing topic's.
std::optional<Refusal> CheckTopicName(const Image& image, std::string_view name);
// Also refuses the name of the metadata log. A topic that already has that name keeps it.
std::optional<Refusal> CheckNewTopicName(const Image& image, std::string_view name);

// The configs to keep, checked and sorted by name.
struct CheckedConfigs {
  std::vector<ConfigValue> configs;
  std::optional<Refusal> refusal;
};
CheckedConfigs CheckTopicConfigs(
    const std::vector<std::pair<std::string, std::optional<std::string>>>& configs);

// For a name that FindTopicConfig does not know.
std::string WhyNoTopicConfig(const std::string& name);

// Whether the metadata version has a topic or broker config that needs no other check.
std::optional<Refusal> CheckVersionOfConfig(const Image& image, std::string_view name);

// Whether the share groups' configs fit the others. `configs` are all that a topic is to have.
std::optional<Refusal> CheckShareConfigsOfTopic(std::span<const ConfigValue> configs);

// Whether a topic may have the schema registry's mark and the validation configs (safety rule R7).
// `topic` has the name and all configs that it is to have.
std::optional<Refusal> CheckSchemaConfigs(const Topic& topic, std::size_t partitions);
// For the marked topic. `change` continues "it cannot ...".
Refusal RefuseChangeOfSchemasTopic(std::string_view change);

}  // namespace kronika::metadata
