// The tables; see node_configs.h.
#include "broker/kafka/api/node_configs.h"

#include <algorithm>

#include "metadata/configs/live_configs.h"

namespace kronika::broker {
namespace {

using metadata::ConfigDefinition;
using metadata::ConfigSource;
using metadata::ConfigType;

constexpr std::string_view kRetention = "log.retention.ms";
constexpr std::int64_t kMinuteMs = 60'000;
constexpr std::int64_t kHourMs = 60 * kMinuteMs;

// With the values of the node file, which Services has by these names.
constexpr ConfigDefinition kOfTheNode[] = {
    {.name = "advertised.listeners",
     .documentation = "Addresses that the broker advertises to clients."},
    {.name = "broker.id", .type = ConfigType::kInt, .documentation = "The broker's id."},
    {.name = "broker.rack",
     .documentation = "The broker's rack. Replicas are spread across racks."},
    {.name = metadata::kStorageUrlConfig,
     .documentation = "The bucket and prefix of tiered storage; empty if there is none."},
    {.name = "listeners", .documentation = "Addresses on which the broker listens for clients."},
    {.name = "log.dir", .documentation = "The data directory."},
    {.name = "log.dirs", .documentation = "The data directory."},
    {.name = "node.id", .type = ConfigType::kInt, .documentation = "The broker's id."},
};

constexpr ConfigDefinition kFixed[] = {
    {.name = "authorizer.class.name", .documentation = "No effect: ACLs are built in."},
    // Kafka 4 has no such config, but kafka-ui switches its functions by it.
    {.name = "inter.broker.protocol.version",
     .default_value = "4.3",
     .documentation = "The release of Apache Kafka whose protocol clients may use."},
    {.name = "process.roles",
     .type = ConfigType::kList,
     .default_value = "broker,controller",
     .documentation = "Every node is a broker and can also be the controller."},
    {.name = "replica.fetch.max.bytes",
     .type = ConfigType::kInt,
     .default_value = "1048576",
     .documentation = "No effect: batches of any accepted size are replicated."},
};

NodeConfig Retention(const NodeConfig& ms, std::string_view name, std::int64_t unit) {
  const std::int64_t kept = metadata::ConfigAsInt(ms.value);
  NodeConfig out = ms;
  out.synonyms.clear();
  out.definition.name = name;
  out.value = std::to_string(kept < 0 ? kept : kept / unit);
  return out;
}

// The broker's config that gives a topic's default, as Kafka names it.
void AddTopicDefaults(const Services& services, std::vector<NodeConfig>& out) {
  const auto dynamic = metadata::DynamicTopicDefaults(*services.metadata->Image(), services.broker);
  for (auto& topic : metadata::DescribeTopicConfigs({}, services.topic_defaults, dynamic)) {
    NodeConfig config{.definition = *topic.definition,
                      .value = std::move(topic.value),
                      .source = topic.source,
                      .synonyms = std::move(topic.synonyms)};
    config.definition.name = topic.definition->synonym;
    if (config.definition.name == kRetention) {
      out.push_back(Retention(config, "log.retention.minutes", kMinuteMs));
      out.push_back(Retention(config, "log.retention.hours", kHourMs));
    }
    out.push_back(std::move(config));
  }
}

}  // namespace

std::vector<NodeConfig> DescribeNodeConfigs(const Services& services) {
  std::vector<NodeConfig> out;
  AddTopicDefaults(services, out);
  for (const auto& fixed : kFixed)
    out.push_back({.definition = fixed, .value = std::string(fixed.default_value)});
  for (const auto& known : kOfTheNode) {
    const auto value = services.node_configs.find(known.name);
    if (value == services.node_configs.end()) continue;
    out.push_back(
        {.definition = known, .value = value->second, .source = ConfigSource::kStaticBroker});
  }
  std::erase_if(out, [](const NodeConfig& config) {
    return metadata::FindConfig(metadata::BrokerConfigs(), config.definition.name) != nullptr;
  });
  std::ranges::sort(out, {}, [](const NodeConfig& config) { return config.definition.name; });
  return out;
}

}  // namespace kronika::broker
