// The layers; see live_configs.h.
#include "metadata/configs/live_configs.h"

#include <algorithm>
#include <array>

#include "base/text/normal_path.h"
#include "metadata/configs/topic_policy.h"

namespace kronika::metadata {
namespace {

// Of the brokers' own table: everything else there is read when a broker starts, as in Kafka.
constexpr std::array kDynamic = {std::string_view("balance.disk.percent"),
                                 std::string_view("balance.repair.after.ms"),
                                 kRepairThrottledConfig,
                                 std::string_view("balance.settle.ms"),
                                 kCordonConfig,
                                 std::string_view("delete.topic.grace.ms"),
                                 std::string_view("follower.replication.throttled.rate"),
                                 std::string_view("leader.replication.throttled.rate"),
                                 std::string_view("log.cleaner.backoff.ms"),
                                 std::string_view("log.cleaner.dedupe.buffer.size"),
                                 std::string_view("log.cleaner.io.max.bytes.per.second"),
                                 std::string_view("mirror.first.copy.min.bytes.per.second"),
                                 std::string_view("producer.id.expiration.ms"),
                                 kDirMoveRate,
                                 std::string_view("replica.catch.up.bytes.per.second"),
                                 std::string_view("scrub.interval.ms"),
                                 std::string_view("scrub.io.max.bytes.per.second")};

// In no table, since no node file may set it.
constexpr ConfigDefinition kRights = {
    .name = kRightsConfig,
    .type = ConfigType::kString,
    .default_value = "off",
    .one_of = "off,report,enforce",
    .documentation =
        "Authorization mode: ACLs are ignored (off), violations are only logged (report), or ACLs "
        "are enforced (enforce)."};

constexpr ConfigDefinition kAccessSwitches[] = {
    {.name = kLockoutProtectionConfig,
     .type = ConfigType::kBoolean,
     .default_value = "true",
     .documentation =
         "Refuse a change of ACLs, user groups or users after which nobody could administer the "
         "cluster. An upgrade to metadata version 17 sets it to false."},
    {.name = kKeepSessionsConfig,
     .type = ConfigType::kBoolean,
     .default_value = "false",
     .documentation =
         "Keep a user's connections open when its password is replaced. Deleting the user always "
         "closes them."}};

// In no table either: the controller does not know the other brokers' node files.
constexpr ConfigDefinition kCordon = {
    .name = kCordonConfig,
    .type = ConfigType::kList,
    .default_value = "",
    .documentation =
        "Data directories of the broker in which no new replicas are placed, or * for all. If that "
        "leaves none, no new replicas are placed on the broker."};

bool NamesDataDir(std::string_view cordons, std::string_view path) {
  const auto is_same = [path](std::string_view entry) { return IsSamePath(entry, path); };
  return cordons == "*" || is_same(cordons) || std::ranges::any_of(ConfigAsList(cordons), is_same);
}

const ConfigDefinition* FindTopicDefault(std::string_view name) {
  const auto found = std::ranges::find(TopicConfigs(), name, &ConfigDefinition::synonym);
  return found == TopicConfigs().end() ? nullptr : &*found;
}

}  // namespace

std::optional<ConfigDefinition> FindBrokerConfig(std::string_view name) {
  if (name == kRightsConfig) return kRights;
  if (name == kCordonConfig) return kCordon;
  if (const auto* found = FindConfig(kAccessSwitches, name)) return *found;
  if (IsTopicPolicyConfig(name)) {
    return ConfigDefinition{
        .name = name,
        .documentation =
            "A topic policy: a name pattern, and ranges for the partitions, replicas "
            "and configs of the topics with a prefix."};
  }
  if (const auto* own = FindConfig(BrokerConfigs(), name)) return *own;
  const ConfigDefinition* of_topics = FindTopicDefault(name);
  if (!of_topics) return std::nullopt;
  ConfigDefinition out = *of_topics;
  out.name = of_topics->synonym;
  return out;
}

bool IsDynamicBrokerConfig(std::string_view name) {
  return IsAccessConfig(name) || std::ranges::find(kDynamic, name) != kDynamic.end() ||
         FindTopicDefault(name) != nullptr || IsTopicPolicyConfig(name);
}

std::optional<DynamicValue> DynamicBrokerConfig(const Image& image, BrokerId broker,
                                                std::string_view name) {
  const std::string key(name);
  if (const auto* own = image.broker_configs.Find(std::pair(std::to_string(broker.value), key)))
    return DynamicValue{*own, ConfigSource::kDynamicBroker};
  if (const auto* all = image.broker_configs.Find(std::pair(std::string(), key)))
    return DynamicValue{*all, ConfigSource::kDynamicDefaultBroker};
  return std::nullopt;
}

std::span<const ConfigDefinition> AccessSwitches() {
  return kAccessSwitches;
}

bool IsAccessSwitchOn(const Image& image, std::string_view name) {
  const auto* set = image.broker_configs.Find(std::pair(std::string(), std::string(name)));
  return ConfigAsBool(set != nullptr ? *set : FindConfig(kAccessSwitches, name)->default_value);
}

std::int64_t NumberInForce(const Image& image, BrokerId broker, std::string_view name,
                           std::int64_t node_file) {
  const auto set = DynamicBrokerConfig(image, broker, name);
  return set ? ConfigAsInt(set->value) : node_file;
}

BrokerSettings SettingsInForce(const Image& image, BrokerId broker, BrokerSettings node_file) {
  const auto take = [&](std::string_view name, std::int64_t& value) {
    value = NumberInForce(image, broker, name, value);
  };
  take("balance.disk.percent", node_file.balance_disk_percent);
  take("balance.repair.after.ms", node_file.balance_repair_after_ms);
  take("balance.settle.ms", node_file.balance_settle_ms);
  take("delete.topic.grace.ms", node_file.delete_topic_grace_ms);
  take("log.cleaner.backoff.ms", node_file.cleaner_backoff_ms);
  take("log.cleaner.dedupe.buffer.size", node_file.cleaner_map_bytes);
  take("log.cleaner.io.max.bytes.per.second", node_file.cleaner_bytes_per_second);
  take("producer.id.expiration.ms", node_file.producer_id_expiration_ms);
  take("replica.catch.up.bytes.per.second", node_file.catch_up_bytes_per_second);
  take("scrub.interval.ms", node_file.scrub_interval_ms);
  take("scrub.io.max.bytes.per.second", node_file.scrub_bytes_per_second);
  if (const auto set = DynamicBrokerConfig(image, broker, kRepairThrottledConfig))
    node_file.balance_repair_throttled = ConfigAsBool(set->value);
  return node_file;
}

bool IsCordoned(const Image& image, BrokerId broker) {
  const auto set = DynamicBrokerConfig(image, broker, kCordonConfig);
  if (!set || set->value.empty()) return false;
  const Broker* known = image.FindBroker(broker);
  return known == nullptr || std::ranges::all_of(known->data_dirs, [&](const std::string& path) {
           return NamesDataDir(set->value, path);
         });
}

bool IsCordoned(const Image& image, BrokerId broker, std::string_view data_dir) {
  const auto set = DynamicBrokerConfig(image, broker, kCordonConfig);
  return set && NamesDataDir(set->value, data_dir);
}

TopicDefaults DynamicTopicDefaults(const Image& image, BrokerId broker) {
  TopicDefaults out;
  const std::string own = std::to_string(broker.value);
  image.broker_configs.ForEach([&](const auto& key, const std::string& value) {
    const auto& [subject, name] = key;
    const ConfigDefinition* of_topics = FindTopicDefault(name);
    if (!of_topics || (!subject.empty() && subject != own)) return;
    (subject.empty() ? out.of_all : out.of_broker)[std::string(of_topics->name)] = value;
  });
  return out;
}

ConfigMap TopicDefaultsInForce(const Image& image, BrokerId broker, const ConfigMap& node_file) {
  TopicDefaults dynamic = DynamicTopicDefaults(image, broker);
  ConfigMap out = std::move(dynamic.of_broker);
  out.merge(dynamic.of_all);
  out.insert(node_file.begin(), node_file.end());
  return out;
}

}  // namespace kronika::metadata
