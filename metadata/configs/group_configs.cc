// The table, and the values in force; see group_configs.h.
#include "metadata/configs/group_configs.h"

#include <algorithm>
#include <array>

namespace kronika::metadata {
namespace {

constexpr std::string_view kConsumerHeartbeat = "consumer.heartbeat.interval.ms";
constexpr std::string_view kConsumerSession = "consumer.session.timeout.ms";

constexpr auto kGroupConfigs = std::to_array<ConfigDefinition>({
    {.name = "consumer.assignment.interval.ms",
     .type = ConfigType::kInt,
     .default_value = "1000",
     .effect = ConfigEffect::kNoOp,
     .min = 0,
     .max = kIntMax,
     .synonym = "group.consumer.assignment.interval.ms",
     .documentation = "The next assignment begins when the one before has ended."},
    {.name = "consumer.assignor.offload.enable",
     .type = ConfigType::kBoolean,
     .default_value = "true",
     .effect = ConfigEffect::kNoOp,
     .synonym = "group.consumer.assignor.offload.enable",
     .documentation = "Assignors always run in the background."},
    {.name = kConsumerHeartbeat,
     .type = ConfigType::kInt,
     .default_value = "5000",
     .min = 1,
     .max = kIntMax,
     .synonym = "group.consumer.heartbeat.interval.ms",
     .documentation = "Time between the heartbeats of a member with group.protocol=consumer."},
    {.name = kConsumerSession,
     .type = ConfigType::kInt,
     .default_value = "45000",
     .min = 1,
     .max = kIntMax,
     .synonym = "group.consumer.session.timeout.ms",
     .documentation =
         "A member with group.protocol=consumer is removed after this time without a heartbeat."},
});

}  // namespace

std::span<const ConfigDefinition> GroupConfigs() {
  return kGroupConfigs;
}

std::span<const ConfigValue> OwnGroupConfigs(const Image& image, std::string_view group) {
  const auto* own = image.group_configs.Find(group);
  if (own == nullptr) return {};
  return **own;
}

SessionTimes ConsumerTimesOf(std::span<const ConfigValue> own, SessionTimes defaults) {
  SessionTimes out = defaults;
  for (const auto& [name, value] : own) {
    if (name == kConsumerSession)
      out.session_timeout_ms = static_cast<std::int32_t>(ConfigAsInt(value));
    if (name == kConsumerHeartbeat)
      out.heartbeat_interval_ms = static_cast<std::int32_t>(ConfigAsInt(value));
  }
  return out;
}

std::vector<DescribedConfig> DescribeGroupConfigs(std::span<const ConfigValue> own,
                                                  const ConfigMap& node_file) {
  std::vector<DescribedConfig> out;
  for (const ConfigDefinition& known : kGroupConfigs) {
    std::vector<ConfigSynonym> places;
    if (const auto set = std::ranges::find(own, known.name, &ConfigValue::name); set != own.end())
      places.push_back({set->name, set->value, ConfigSource::kDynamicGroup});
    if (const auto set = node_file.find(known.synonym); set != node_file.end())
      places.push_back({set->first, set->second, ConfigSource::kStaticBroker});
    places.push_back({std::string(known.synonym), std::string(known.default_value)});
    out.push_back({&known, places.front().value, places.front().source, places});
  }
  return out;
}

}  // namespace kronika::metadata
