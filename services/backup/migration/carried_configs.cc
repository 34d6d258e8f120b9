// See carried_configs.h.
#include "services/backup/migration/carried_configs.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/text/parse_number.h"
#include "metadata/configs/schemas_topic.h"
#include "metadata/configs/topic_configs.h"
#include "metadata/configs/validation_settings.h"

namespace kronika::backup {
namespace {

// Carried in addition to kKeepingConfigs.
constexpr std::string_view kOtherCarriedConfigs[] = {
    "max.compaction.lag.ms",           "max.message.bytes",      "message.timestamp.after.max.ms",
    "message.timestamp.before.max.ms", "message.timestamp.type", "min.compaction.lag.ms"};

// In Kafka's order of precedence, after log.retention.ms.
constexpr std::pair<std::string_view, std::int64_t> kRetentionUnits[] = {
    {"log.retention.minutes", 60'000}, {"log.retention.hours", 3'600'000}};

// Before version 4, Kafka applies one limit to each direction that has none of its own (KIP-937).
void InheritTimestampDifference(const ConfigMap& defaults, StoredTopic& topic) {
  const std::string name = "message.timestamp.difference.max.ms";
  const ConfigMap& from = topic.configs.contains(name) ? topic.configs : defaults;
  if (!from.contains(name)) return;
  for (const char* limit : {"message.timestamp.after.max.ms", "message.timestamp.before.max.ms"}) {
    if (!topic.configs.contains(limit) &&
        ParseWhole<std::int64_t>(topic.InForce(limit)).value_or(INT64_MAX) == INT64_MAX)
      topic.inherited[limit] = from.at(name);
  }
}

// In Kafka an empty policy keeps every record, whatever the retention limits are.
void AdaptEmptyPolicy(StoredTopic& topic, Differences& out) {
  const std::string name = "cleanup.policy";
  const bool is_known = topic.configs.contains(name) || topic.inherited.contains(name);
  if (!is_known || !topic.InForce(name).empty()) return;
  topic.configs[name] = "delete";
  topic.configs["retention.ms"] = "-1";
  topic.configs["retention.bytes"] = "-1";
  out[{Severity::kWarning, "refused-config", "topic",
       "an empty cleanup.policy becomes delete with retention.ms=-1 and retention.bytes=-1, which "
       "also keeps every record"}]
      .insert(topic.name);
}

// Confluent's tools may set the validation configs on topics that do not validate. Such a topic
// must not fail for a strategy that is unknown here.
void AdaptSchemaConfigs(StoredTopic& topic, Differences& out) {
  if (topic.name != metadata::kSchemasTopic)
    topic.configs.erase(std::string(metadata::kSchemaRegistryConfig));
  const auto enables = [](const auto& config) {
    const auto* known = metadata::FindConfig(metadata::ValidationConfigs(), config.first);
    return known != nullptr && NormalConfigValue(*known, config.second) == "true";
  };
  if (std::ranges::any_of(topic.configs, enables)) {
    out[{Severity::kWarning, "schema-validation", "topic",
         "a restore or import keeps its schema validation, and a mirror does not. Validation needs "
         "_schemas, and the built-in schema registry on every broker, or producers are rejected"}]
        .insert(topic.name);
    return;
  }
  std::erase_if(topic.configs, [](const auto& config) {
    const auto* known = metadata::FindConfig(metadata::ValidationConfigs(), config.first);
    return known != nullptr &&
           (config.second == known->default_value || !metadata::CheckConfig(*known, config.second));
  });
}

ConfigMap AdaptValues(const std::string& topic, const ConfigMap& configs, Differences& out) {
  const auto report = [&](Severity severity, std::string text) {
    out[{severity, "refused-config", "topic", std::move(text)}].insert(topic);
  };
  ConfigMap adapted = configs;
  for (const auto& [name, value] : configs) {
    const auto* known = metadata::FindTopicConfig(name);
    const std::string normal = known != nullptr ? NormalConfigValue(*known, value) : value;
    const Status valid = known != nullptr ? metadata::CheckConfig(*known, normal) : Status();
    if (known != nullptr && valid) continue;
    const auto number = ParseWhole<std::int64_t>(normal);
    if (known == nullptr || known->effect == metadata::ConfigEffect::kNoOp) {
      adapted.erase(name);
      report(Severity::kWarning,
             fmt::format("{}={} has no effect in Kronika, and is skipped", name, value));
    } else if (number && known->min < known->max) {
      adapted[name] = std::to_string(std::clamp(*number, known->min, known->max));
      report(Severity::kWarning, fmt::format("{}={} is outside Kronika's range, and becomes {}",
                                             name, value, adapted[name]));
    } else {
      report(Severity::kError, fmt::format("{}; change it in the source, or copy the topic "
                                           "separately with --topic and --config {}=VALUE",
                                           valid.error().text, name));
    }
  }
  return adapted;
}

}  // namespace

void InheritDefaults(const ConfigMap& defaults, StoredTopic& topic) {
  for (const auto& [name, value] : defaults) {
    const bool carried = std::ranges::contains(kKeepingConfigs, name) ||
                         std::ranges::contains(kOtherCarriedConfigs, name);
    if (carried && !topic.configs.contains(name)) topic.inherited[name] = value;
  }
  InheritTimestampDifference(defaults, topic);
}

Result<ConfigMap> TopicDefaultsAmong(const ConfigMap& broker_configs) {
  ConfigMap out;
  for (const auto& config : metadata::TopicConfigs()) {
    if (const auto set = broker_configs.find(config.synonym); set != broker_configs.end())
      out.emplace(config.name, NormalConfigValue(config, set->second));
  }
  const auto& retention = *metadata::FindTopicConfig("retention.ms");
  for (const auto& [name, unit_ms] : kRetentionUnits) {
    const auto set = broker_configs.find(name);
    if (set == broker_configs.end()) continue;
    const auto count = ParseWhole<std::int32_t>(NormalConfigValue(retention, set->second));
    if (!count) {
      return Fail(
          ErrorCode::kInvalidArgument,
          fmt::format("'{}' is not a valid number; correct or remove the line", set->second),
          std::string(name));
    }
    out.emplace(retention.name, std::to_string(*count < 0 ? -1 : *count * unit_ms));
  }
  return out;
}

bool IsEssentialDefault(std::string_view name, std::string_view value) {
  return std::ranges::contains(kKeepingConfigs, name) ||
         (std::ranges::contains(kOtherCarriedConfigs, name) &&
          metadata::FindTopicConfig(name)->default_value != value);
}

void AdaptConfigs(StoredTopic& topic, Differences& out) {
  AdaptEmptyPolicy(topic, out);
  AdaptSchemaConfigs(topic, out);
  for (const auto& [name, value] : topic.configs) topic.inherited.erase(name);
  topic.configs = AdaptValues(topic.name, topic.configs, out);
  topic.inherited = AdaptValues(topic.name, topic.inherited, out);
}

std::string SchemasLeftOutText() {
  return fmt::format(
      "the topic {0} is left out, so records that were written with a schema registry cannot be "
      "decoded from this copy alone; add --topic {0}",
      metadata::kSchemasTopic);
}

}  // namespace kronika::backup
