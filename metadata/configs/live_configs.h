// Broker configs that are set while the cluster runs, for one broker or for all, and what they come
// to on a broker over its node file.
//
//   set for this broker ─▶ set for all brokers ─▶ its node file ─▶ the tables' defaults
//
// Pure functions; any thread. Source: Kafka's dynamic broker configs (KIP-226): what it changes
// without a restart is changed so here, too.
#pragma once

#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "metadata/configs/broker_configs.h"
#include "metadata/configs/topic_configs.h"
#include "metadata/image/image.h"

namespace kronika::metadata {

inline constexpr std::string_view kSendingRate = "leader.replication.throttled.rate";
inline constexpr std::string_view kReceivingRate = "follower.replication.throttled.rate";
inline constexpr std::string_view kRepairThrottledConfig = "balance.repair.throttled";
inline constexpr std::string_view kCordonConfig = "cordoned.log.dirs";
// Read-only: the storage_url of the broker's node file.
inline constexpr std::string_view kStorageUrlConfig = "kronika.storage.url";
inline constexpr std::string_view kDirMoveRate = "replica.alter.log.dirs.io.max.bytes.per.second";

// Of a broker config of the tables: a broker's own, or under its broker's name the default of a
// topic config. None: no table has it. The definition of a topic policy views `name`.
std::optional<ConfigDefinition> FindBrokerConfig(std::string_view name);

// Whether a change counts without a restart.
bool IsDynamicBrokerConfig(std::string_view name);

// The value that was set, and whether for this broker or for all. None: that of the node file
// counts.
struct DynamicValue {
  std::string value;
  ConfigSource source = ConfigSource::kDynamicBroker;
};
std::optional<DynamicValue> DynamicBrokerConfig(const Image& image, BrokerId broker,
                                                std::string_view name);

// kLockoutProtectionConfig and kKeepSessionsConfig, which only the whole cluster can have.
std::span<const ConfigDefinition> AccessSwitches();
bool IsAccessSwitchOn(const Image& image, std::string_view name);

// The number in force; `node_file`: what the broker was started with.
std::int64_t NumberInForce(const Image& image, BrokerId broker, std::string_view name,
                           std::int64_t node_file);
BrokerSettings SettingsInForce(const Image& image, BrokerId broker, BrokerSettings node_file);

// Whether the broker gets no new replicas (KIP-1066). With one directory, any entry counts.
bool IsCordoned(const Image& image, BrokerId broker);
// The same for one of its data directories. A broker is cordoned when all of them are.
bool IsCordoned(const Image& image, BrokerId broker, std::string_view data_dir);

// Defaults on this broker for configs that a topic does not set, under the names of topic configs.
TopicDefaults DynamicTopicDefaults(const Image& image, BrokerId broker);
ConfigMap TopicDefaultsInForce(const Image& image, BrokerId broker, const ConfigMap& node_file);

}  // namespace kronika::metadata
