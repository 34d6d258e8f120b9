// The configs of consumer groups. They may be set before a group exists, and outlive it.
//
//   set for the group ─▶ the coordinator's node file ─▶ the table's default
//
// Pure functions; any thread. Source: KIP-848, "Group Configurations".
#pragma once

#include <span>
#include <string_view>
#include <vector>

#include "metadata/configs/broker_configs.h"
#include "metadata/configs/topic_configs.h"
#include "metadata/image/image.h"

namespace kronika::metadata {

// Sorted by name.
std::span<const ConfigDefinition> GroupConfigs();

// What was set for `group`; valid as long as the image.
std::span<const ConfigValue> OwnGroupConfigs(const Image& image, std::string_view group);

struct SessionTimes {
  std::int32_t session_timeout_ms = 0;
  std::int32_t heartbeat_interval_ms = 0;
};

// The times of a group with the configs `own`, on a broker with `defaults`.
SessionTimes ConsumerTimesOf(std::span<const ConfigValue> own, SessionTimes defaults);
StreamsSettings StreamsSettingsOf(std::span<const ConfigValue> own, StreamsSettings defaults);

// Every config of the table. `node_file` has the broker's configs.
std::vector<DescribedConfig> DescribeGroupConfigs(std::span<const ConfigValue> own,
                                                  const ConfigMap& node_file);

}  // namespace kronika::metadata
