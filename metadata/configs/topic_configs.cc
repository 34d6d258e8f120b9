#include "metadata/configs/topic_configs.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "base/check.h"
#include "metadata/configs/protection.h"
#include "metadata/configs/schemas_topic.h"
#include "metadata/configs/validation_settings.h"

namespace kronika::metadata {
namespace {

constexpr std::string_view kNoLimit = "-1";
constexpr std::int64_t kAsRetention = -2;
// Those that compression.type may name, at their numbers in Kafka's batches.
constexpr std::array<std::string_view, 5> kCodecs = {"uncompressed", "gzip", "snappy", "lz4",
                                                     "zstd"};

// Not in the table, since they have no default that a node file or a broker could set.
constexpr ConfigDefinition kOfTopicsAlone[] = {
    {.name = kTakesDeadLettersConfig,
     .type = ConfigType::kBoolean,
     .default_value = "false",
     .documentation = "Whether share groups may use this topic as a dead-letter topic."},
    {.name = kDeliveryHeadersConfig,
     .type = ConfigType::kBoolean,
     .default_value = "false",
     .documentation = "Whether share groups honour the kronika-deliver-at and kronika-expires-at "
                      "headers of this topic's records."},
    {.name = kProtectedConfig,
     .type = ConfigType::kBoolean,
     .default_value = "false",
     .documentation = "Whether deleting the topic or its records, shortening its retention and "
                      "changing its cleanup policy are refused. Lifting the protection needs ALTER "
                      "on the cluster."},
    {.name = kRestoreConfig,
     .documentation =
         "Set by `kronika restore` and `kronika import` until the topic is complete. Meanwhile, "
         "producers are rejected, and compaction and retention are suspended."},
    {.name = kRestoreOriginsConfig,
     .type = ConfigType::kList,
     .documentation =
         "Set by `kronika restore`: the bucket prefixes whose objects the topic takes over."},
    {.name = kSchemaRegistryConfig,
     .type = ConfigType::kBoolean,
     .default_value = "false",
     .documentation = "Marks _schemas as the topic of the built-in schema registry. Other "
                      "producers are then rejected, and the topic cannot be deleted."}};

bool IsSwitchedOn(const Topic& topic, std::string_view name) {
  const std::string* own = topic.Config(name);
  return own != nullptr && ConfigAsBool(*own);
}

// Whether the topic goes by no default there: nothing of it is deleted unasked.
bool KeepsAll(const Topic& topic, std::string_view name) {
  const bool limit = name == "retention.ms" || name == "retention.bytes";
  return topic.keeps_all && limit && !topic.Config(name);
}

MirrorSettings ResolveMirror(const Topic& topic) {
  if (!topic.mirror) return {};
  return {.period = topic.mirror->period,
          .mirroring = topic.mirror->state == MirrorState::kMirroring,
          .epoch_floor = topic.mirror->epoch_floor};
}

RemoteSettings ResolveRemote(const Topic& topic, const ConfigMap& defaults, bool restoring) {
  if (topic.internal()) return {};
  const auto value = [&](std::string_view name) { return ValueInForce(name, topic, defaults); };
  const bool enabled = ConfigAsBool(value(kRemoteStorageConfig));
  const auto local = [&](std::string_view name, std::string_view whole) {
    const std::int64_t limit = ConfigAsInt(value(name));
    return enabled && limit != kAsRetention ? limit : ConfigAsInt(value(whole));
  };
  // Not by a default: the brokers' node files may differ.
  const bool switched_off = !enabled && topic.Config(kRemoteStorageConfig) != nullptr;
  return {.uploads = enabled && !restoring && !ConfigAsBool(value("remote.log.copy.disable")),
          .deletes_uploaded =
              switched_off && !restoring && IsSwitchedOn(topic, "remote.log.delete.on.disable"),
          .upload_interval_ms = ConfigAsInt(value("kronika.remote.upload.interval.ms")),
          .local_retention_ms = local("local.retention.ms", "retention.ms"),
          .local_retention_bytes = local("local.retention.bytes", "retention.bytes")};
}

}  // namespace

std::string_view ValueInForce(std::string_view name, const Topic& topic,
                              const ConfigMap& defaults) {
  if (const std::string* own = topic.Config(name)) return *own;
  if (KeepsAll(topic, name)) return kNoLimit;
  if (const auto found = defaults.find(name); found != defaults.end()) return found->second;
  const ConfigDefinition* definition = FindConfig(TopicConfigs(), name);
  KRONIKA_CHECK(definition != nullptr);
  return definition->default_value;
}

const ConfigDefinition* FindTopicConfig(std::string_view name) {
  const ConfigDefinition* row = FindConfig(TopicConfigs(), name);
  if (row == nullptr) row = FindConfig(kOfTopicsAlone, name);
  return row != nullptr ? row : FindConfig(ValidationConfigs(), name);
}

TopicSettings ResolveSettings(const Topic& topic, const ConfigMap& defaults) {
  auto number = [&](std::string_view name) {
    return ConfigAsInt(ValueInForce(name, topic, defaults));
  };
  const std::string_view policy = ValueInForce("cleanup.policy", topic, defaults);
  const bool compacts = policy.find("compact") != std::string_view::npos;
  const bool deletes = !topic.internal() && (!compacts || policy.contains("delete"));
  const bool restoring = !topic.internal() && topic.Config(kRestoreConfig) != nullptr;
  const bool cleans = !restoring;
  const bool delivery_headers = IsSwitchedOn(topic, kDeliveryHeadersConfig);
  const bool takes_dead_letters = IsSwitchedOn(topic, kTakesDeadLettersConfig);
  const std::string_view compression = ValueInForce("compression.type", topic, defaults);
  const auto codec = std::ranges::find(kCodecs, compression);
  const auto level = FindConfig(TopicConfigs(), fmt::format("compression.{}.level", compression));
  return {
      .min_insync_replicas = static_cast<std::int32_t>(number("min.insync.replicas")),
      .message_bytes_max = static_cast<std::int32_t>(number("max.message.bytes")),
      .decompressed_record_bytes_max =
          static_cast<std::int32_t>(number("max.decompressed.message.bytes")),
      // A coordinator has to write its records also when its clock is wrong.
      .timestamp_before_max_ms =
          topic.internal() ? INT64_MAX : number("message.timestamp.before.max.ms"),
      .timestamp_after_max_ms =
          topic.internal() ? INT64_MAX : number("message.timestamp.after.max.ms"),
      .log_append_time = ValueInForce("message.timestamp.type", topic, defaults) == "LogAppendTime",
      .codec = static_cast<std::int8_t>(codec == kCodecs.end() ? -1 : codec - kCodecs.begin()),
      .compression_level = level ? static_cast<std::int32_t>(number(level->name)) : 0,
      .segment_bytes = number("segment.bytes"),
      .segment_ms = number("segment.ms"),
      .index_interval_bytes = static_cast<std::int32_t>(number("index.interval.bytes")),
      // Compaction would drop records that wait. Only a default can ask for it on such a topic.
      .compacts = compacts && cleans && !delivery_headers && !takes_dead_letters,
      .deletes = deletes && cleans,
      .retention_ms = number("retention.ms"),
      .retention_bytes = number("retention.bytes"),
      .dirty_ratio_min = ConfigAsRatio(ValueInForce("min.cleanable.dirty.ratio", topic, defaults)),
      .compaction_lag_min_ms = number("min.compaction.lag.ms"),
      .compaction_lag_max_ms = number("max.compaction.lag.ms"),
      .delete_retention_ms = number("delete.retention.ms"),
      .restoring = restoring,
      .delivery_headers = delivery_headers,
      .takes_dead_letters = takes_dead_letters,
      .owned_by_registry = IsOwnedByRegistry(topic),
      .validation = ResolveValidation(topic),
      .remote = ResolveRemote(topic, defaults, restoring),
      .mirror = ResolveMirror(topic)};
}

std::vector<DescribedConfig> DescribeTopicConfigs(const Topic& topic, const ConfigMap& node_file,
                                                  const TopicDefaults& dynamic) {
  std::vector<DescribedConfig> out;
  for (const auto& definition : TopicConfigs()) {
    DescribedConfig described{.definition = &definition};
    auto add = [&](std::string_view name, std::string_view value, ConfigSource source) {
      described.synonyms.push_back(
          {.name = std::string(name), .value = std::string(value), .source = source});
    };
    if (const std::string* own = topic.Config(definition.name)) {
      add(definition.name, *own, ConfigSource::kDynamicTopic);
    } else if (KeepsAll(topic, definition.name)) {
      add(definition.name, kNoLimit, ConfigSource::kDynamicTopic);
    }
    const auto add_default = [&](const ConfigMap& defaults, ConfigSource source) {
      const auto found = defaults.find(definition.name);
      if (found != defaults.end()) add(definition.synonym, found->second, source);
    };
    add_default(dynamic.of_broker, ConfigSource::kDynamicBroker);
    add_default(dynamic.of_all, ConfigSource::kDynamicDefaultBroker);
    add_default(node_file, ConfigSource::kStaticBroker);
    add(definition.synonym, definition.default_value, ConfigSource::kDefault);
    described.value = described.synonyms.front().value;
    described.source = described.synonyms.front().source;
    out.push_back(std::move(described));
  }
  for (const auto table :
       {std::span<const ConfigDefinition>(kOfTopicsAlone), ValidationConfigs()}) {
    for (const auto& definition : table) {
      const std::string* own = topic.Config(definition.name);
      if (own != nullptr) out.push_back({&definition, *own, ConfigSource::kDynamicTopic, {}});
    }
  }
  return out;
}

}  // namespace kronika::metadata
