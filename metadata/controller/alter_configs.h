// Configs that are changed while the cluster runs: all of a topic or group, and of brokers what
// counts without a restart (live_configs.h). The rest of a broker's is in its node file.
//
// Pure functions; any thread. Source: Kafka's AlterConfigs and IncrementalAlterConfigs (KIP-339).
#pragma once

#include <optional>
#include <span>
#include <string>
#include <vector>

#include "metadata/configs/topic_configs.h"
#include "metadata/controller/controller.h"

namespace kronika::metadata {

// Numbers as in Kafka's request.
enum class ConfigOperation : std::uint8_t { kSet = 0, kDelete = 1, kAppend = 2, kSubtract = 3 };

struct ConfigChange {
  std::string name;
  ConfigOperation operation = ConfigOperation::kSet;
  std::optional<std::string> value;
};

// A change of the configs of one topic, group or broker, or (with an empty subject) all brokers.
struct AlterRequest {
  ConfigScope scope = ConfigScope::kTopic;
  std::string subject;
  std::vector<ConfigChange> changes;
  bool replaces_all = false;  // what is not named goes back to its default
};

struct AlterPlan {
  Records records;
  std::vector<std::optional<Refusal>> refusals;  // one a request, in order; it is whole or nothing
};

// The value to check and keep, where the config is `now`; none: it goes back to its default.
std::optional<Refusal> ChangeValue(const ConfigDefinition& known, const ConfigChange& change,
                                   std::string_view now, std::optional<std::string>& value);

// Refuses a request that names a config twice.
std::optional<Refusal> CheckNamedOnce(const AlterRequest& request);

AlterPlan AlterConfigs(const ControllerView& view, std::span<const AlterRequest> requests);

}  // namespace kronika::metadata
