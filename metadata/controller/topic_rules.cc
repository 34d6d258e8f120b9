#include "metadata/controller/topic_rules.h"

#include <fmt/format.h>

#include <algorithm>

#include "metadata/configs/group_configs.h"
#include "metadata/configs/live_configs.h"
#include "metadata/configs/protection.h"
#include "metadata/configs/schemas_topic.h"
#include "metadata/configs/topic_configs.h"
#include "metadata/configs/validation_settings.h"
#include "metadata/controller/refuse.h"
#include "metadata/image/format_version.h"

namespace kronika::metadata {
namespace {

bool NameCharacter(char c) {
  return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '.' ||
         c == '_' || c == '-';
}

bool Ambiguous(char c) {
  return c == '.' || c == '_';
}

bool Collide(std::string_view left, std::string_view right) {
  return std::ranges::equal(
      left, right, [](char a, char b) { return a == b || (Ambiguous(a) && Ambiguous(b)); });
}

// Empty if the topic may have the mark.
std::string WhyNoRegistryMark(const Topic& topic, std::size_t partitions) {
  if (topic.name != kSchemasTopic) return fmt::format("is only for the topic {}", kSchemasTopic);
  if (partitions != 1)
    return fmt::format("needs a topic with one partition, but this one has {}", partitions);
  const std::string* policy = topic.Config("cleanup.policy");
  if (policy == nullptr || *policy != "compact")
    return "needs cleanup.policy=compact on the topic, because retention would delete schemas";
  return {};
}

}  // namespace

std::optional<Refusal> CheckTopicName(const Image& image, std::string_view name) {
  const auto code = RefusalCode::kInvalidTopicName;
  if (name.empty()) return Refuse(code, "Topic name is invalid: the empty string is not allowed");
  if (name == "." || name == "..")
    return Refuse(code, "Topic name is invalid: it cannot be '.' or '..'");
  if (name.size() > kTopicNameBytesMax) {
    return Refuse(code, fmt::format("Topic name is invalid: it is longer than {} characters",
                                    kTopicNameBytesMax));
  }
  if (!std::ranges::all_of(name, NameCharacter)) {
    return Refuse(
        code,
        fmt::format("Topic name is invalid: '{}' has a character other than ASCII letters, digits, "
                    "'.', '_' and '-'",
                    name));
  }
  if (image.topic_names.Find(name)) {
    return Refuse(RefusalCode::kTopicExists, fmt::format("Topic '{}' already exists.", name));
  }
  if (std::ranges::none_of(name, Ambiguous)) return std::nullopt;
  std::optional<Refusal> collision;
  image.topic_names.ForEach([&](const std::string& other, const Uuid&) {
    if (collision || !Collide(name, other)) return;
    collision =
        Refuse(code, fmt::format("Topic '{}' collides with existing topic: {}", name, other));
  });
  return collision;
}

std::optional<Refusal> CheckNewTopicName(const Image& image, std::string_view name) {
  if (auto refusal = CheckTopicName(image, name)) return refusal;
  if (name != "__cluster_metadata") return std::nullopt;
  return Refuse(RefusalCode::kInvalidRequest,
                fmt::format("Topic name '{}' is reserved for the metadata log.", name));
}

CheckedConfigs CheckTopicConfigs(
    const std::vector<std::pair<std::string, std::optional<std::string>>>& configs) {
  auto refuse = [](std::string text) {
    return CheckedConfigs{.configs = {},
                          .refusal = Refuse(RefusalCode::kInvalidConfig, std::move(text))};
  };
  ConfigMap given;
  for (const auto& [name, value] : configs) {
    if (!value) return refuse(fmt::format("Null value not supported for topic configs: {}", name));
    const ConfigDefinition* known = FindTopicConfig(name);
    if (!given.emplace(name, known ? NormalConfigValue(*known, *value) : *value).second)
      return refuse(fmt::format("Configuration {} is given twice", name));
  }
  for (const auto& [name, value] : given) {
    const ConfigDefinition* known = FindTopicConfig(name);
    if (known == nullptr) return refuse(WhyNoTopicConfig(name));
    if (const Status checked = CheckConfig(*known, value); !checked)
      return refuse(checked.error().text);
  }
  CheckedConfigs out;
  for (auto& [name, value] : given)
    out.configs.push_back({.name = name, .value = std::move(value)});
  return out;
}

std::string WhyNoTopicConfig(const std::string& name) {
  if (FindConfig(GroupConfigs(), name) != nullptr)
    return name + " is a group config, not a topic config";
  std::vector<ConfigDefinition> known(TopicConfigs().begin(), TopicConfigs().end());
  known.push_back(*FindTopicConfig(kProtectedConfig));
  return CheckConfigs(known, {{name, ""}}).error().text;
}

std::optional<Refusal> CheckShareConfigsOfTopic(std::span<const ConfigValue> configs) {
  const auto own = [configs](std::string_view name) -> std::string_view {
    const auto found = std::ranges::find(configs, name, &ConfigValue::name);
    return found == configs.end() ? std::string_view() : found->value;
  };
  for (const std::string_view name : {kDeliveryHeadersConfig, kTakesDeadLettersConfig}) {
    if (own(name) != "true" || !own("cleanup.policy").contains("compact")) continue;
    return Refuse(RefusalCode::kInvalidConfig,
                  fmt::format("{} needs cleanup.policy=delete: compaction would drop records that "
                              "are still waiting for delivery",
                              name));
  }
  return std::nullopt;
}

std::optional<Refusal> CheckVersionOfConfig(const Image& image, std::string_view name) {
  if (name != "max.decompressed.message.bytes") return std::nullopt;
  const Status known = NeedsFormatVersion(image, kVersionOfRecordLimits);
  if (known) return std::nullopt;
  return Refuse(RefusalCode::kInvalidConfig, fmt::format("{}: {}", name, known.error().text));
}

std::optional<Refusal> CheckSchemaConfigs(const Topic& topic, std::size_t partitions) {
  if ((topic.internal() || topic.name == kSchemasTopic) && ResolveValidation(topic)) {
    return Refuse(
        RefusalCode::kInvalidConfig,
        fmt::format("Schema validation cannot be enabled on {}, whose records have no schema ids",
                    topic.name));
  }
  if (!HasRegistryMark(topic)) return std::nullopt;
  const std::string why = WhyNoRegistryMark(topic, partitions);
  if (why.empty()) return std::nullopt;
  return Refuse(RefusalCode::kInvalidConfig, fmt::format("{}=true {}", kSchemaRegistryConfig, why));
}

Refusal RefuseChangeOfSchemasTopic(std::string_view change) {
  return Refuse(RefusalCode::kPolicyViolation,
                fmt::format("{0} holds the schema registry's schemas, so it cannot {1}. To take it "
                            "from the registry, run `kronika topic alter {0} -c {2}=false`.",
                            kSchemasTopic, change, kSchemaRegistryConfig));
}

}  // namespace kronika::metadata
