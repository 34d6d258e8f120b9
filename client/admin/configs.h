// Configs of topics, groups and brokers, as a cluster describes them and lets them be changed.
//
// Blocking, through a Cluster that the caller owns.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "client/net/cluster.h"

namespace kronika::client {

// Whose configs: a topic's, a group's, one broker's, or what was set for all brokers.
struct ConfigOwner {
  enum class Kind : std::uint8_t { kTopic, kGroup, kBroker, kAllBrokers, kSubscription };
  Kind kind = Kind::kAllBrokers;
  std::string name = {};  // of a topic, group or telemetry subscription
  std::int32_t broker = -1;
  bool loggers = false;  // of kBroker: its log levels in the place of its configs

  static ConfigOwner Topic(std::string name) {
    return {.kind = Kind::kTopic, .name = std::move(name)};
  }
  static ConfigOwner Group(std::string id) { return {.kind = Kind::kGroup, .name = std::move(id)}; }
  static ConfigOwner Subscription(std::string name) {
    return {.kind = Kind::kSubscription, .name = std::move(name)};
  }
  static ConfigOwner Broker(std::int32_t id) { return {.kind = Kind::kBroker, .broker = id}; }
  std::string Name() const;  // "topic orders", "broker 2", "all brokers"
};

inline constexpr std::string_view kGroupConfigSource = "DYNAMIC_GROUP_CONFIG";
inline constexpr std::string_view kSubscriptionConfigSource = "DYNAMIC_CLIENT_METRICS_CONFIG";

// A place that has a value for a config; the first one counts.
struct ConfigSynonym {
  std::string name;
  std::optional<std::string> value;
  std::string source;
};
struct ConfigInfo {
  std::string name;
  std::string value;
  std::string source;  // Kafka's word: DEFAULT_CONFIG, DYNAMIC_TOPIC_CONFIG, ...
  std::string documentation;
  bool read_only = false;
  bool sensitive = false;
  bool is_null = false;  // `value` is empty then
  std::vector<ConfigSynonym> synonyms = {};
  bool is_default() const { return source == "DEFAULT_CONFIG"; }
};
// By name.
Result<std::vector<ConfigInfo>> DescribeConfigs(Cluster& cluster, const ConfigOwner& owner);
// None also if the cluster does not tell, as when the user may not read the topic's configs.
std::optional<std::string> FindTopicConfig(Cluster& cluster, const std::string& topic,
                                           std::string_view name);
// Their ids, sorted. kUnsupported: the brokers are too old to list them.
Result<std::vector<std::string>> ListGroupsWithConfigs(Cluster& cluster);
// The same for the names of the telemetry subscriptions.
Result<std::vector<std::string>> ListSubscriptions(Cluster& cluster);

// Of a refused creation or change of a topic.
bool ViolatesTopicPolicy(const Error& error);

struct ConfigEdit {
  std::string name;
  std::optional<std::string> value;  // none: back to the default
};
// All of them, or none. `dry_run`: only whether the cluster would take them.
Status AlterConfigs(Cluster& cluster, const ConfigOwner& owner,
                    const std::vector<ConfigEdit>& edits, bool dry_run);

struct ConfigChange {
  ConfigOwner owner;
  std::vector<ConfigEdit> edits;
};
// Of several owners in one request; at least one. The first refusal is the error.
Status AlterConfigs(Cluster& cluster, std::span<const ConfigChange> changes, bool dry_run);

}  // namespace kronika::client
