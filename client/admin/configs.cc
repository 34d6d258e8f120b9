// See configs.h.
#include "client/admin/configs.h"

#include <algorithm>
#include <array>
#include <deque>

#include "metadata/configs/topic_policy.h"
#include "proto/kafka/constants.h"
#include "proto/kafka/describe_configs.h"
#include "proto/kafka/incremental_alter_configs.h"
#include "proto/kafka/list_config_resources.h"

namespace kronika::client {
namespace {

using kafka::KafkaError;

// Kafka's numbers.
constexpr std::int8_t kLoggerResource = 8;
constexpr std::int8_t kSet = 0;
constexpr std::int8_t kDelete = 1;

std::string SourceName(std::int8_t source) {
  constexpr std::array<std::string_view, 9> kNames = {"UNKNOWN",
                                                      "DYNAMIC_TOPIC_CONFIG",
                                                      "DYNAMIC_BROKER_CONFIG",
                                                      "DYNAMIC_DEFAULT_BROKER_CONFIG",
                                                      "STATIC_BROKER_CONFIG",
                                                      "DEFAULT_CONFIG",
                                                      "DYNAMIC_BROKER_LOGGER_CONFIG",
                                                      kSubscriptionConfigSource,
                                                      kGroupConfigSource};
  const auto index = static_cast<std::size_t>(source);
  return std::string(source >= 0 && index < kNames.size() ? kNames[index] : kNames[0]);
}

// `name` outlives the resource.
template <class Resource>
void SetOwner(Resource& resource, const ConfigOwner& owner, const std::string& name) {
  const bool topic = owner.kind == ConfigOwner::Kind::kTopic;
  resource.resource_type = topic ? kafka::kTopicResource : kafka::kBrokerResource;
  if (owner.kind == ConfigOwner::Kind::kGroup) resource.resource_type = kafka::kGroupResource;
  if (owner.kind == ConfigOwner::Kind::kSubscription)
    resource.resource_type = kafka::kClientMetricsResource;
  if (owner.loggers) resource.resource_type = kLoggerResource;
  resource.resource_name = name;
}

std::string ResourceName(const ConfigOwner& owner) {
  return owner.kind == ConfigOwner::Kind::kBroker ? std::to_string(owner.broker) : owner.name;
}

// A broker's configs are told by itself alone.
template <class Request>
Result<typename Request::Response> Ask(Cluster& cluster, const ConfigOwner& owner,
                                       const Request& request) {
  if (owner.kind == ConfigOwner::Kind::kBroker) return cluster.CallAt(owner.broker, request);
  return cluster.CallAny(request);
}

Result<std::vector<std::string>> ListConfigResources(Cluster& cluster, std::int8_t type,
                                                     const char* what) {
  kafka::ListConfigResourcesRequest request;
  request.resource_types = {type};
  KRONIKA_ASSIGN(const auto answer,
                 cluster.CallAny(request, cluster.options().request_timeout, {1, 1}));
  if (answer.error_code != KafkaError::kNone)
    return std::unexpected(FromKafka(answer.error_code, what));
  std::vector<std::string> out;
  out.reserve(answer.config_resources.size());
  for (const auto& resource : answer.config_resources) out.push_back(resource.resource_name);
  std::ranges::sort(out);
  return out;
}

}  // namespace

std::string ConfigOwner::Name() const {
  if (kind == Kind::kTopic) return "topic " + name;
  if (kind == Kind::kGroup) return "group " + name;
  if (kind == Kind::kSubscription) return "subscription " + name;
  return kind == Kind::kBroker ? "broker " + std::to_string(broker) : "all brokers";
}

Result<std::vector<ConfigInfo>> DescribeConfigs(Cluster& cluster, const ConfigOwner& owner) {
  const std::string name = ResourceName(owner);
  kafka::DescribeConfigsRequest request;
  SetOwner(request.resources.emplace_back(), owner, name);
  request.resources.back().configuration_keys = std::nullopt;
  request.include_documentation = true;
  request.include_synonyms = true;
  KRONIKA_ASSIGN(auto answer, Ask(cluster, owner, request));
  std::vector<ConfigInfo> out;
  for (const auto& result : answer.results) {
    KRONIKA_TRY(CheckPart(result, owner.Name()));
    for (const auto& each : result.configs) {
      out.push_back({.name = std::string(each.name),
                     .value = std::string(each.value.value_or("")),
                     .source = SourceName(each.config_source),
                     .documentation = std::string(each.documentation.value_or("")),
                     .read_only = each.read_only,
                     .sensitive = each.is_sensitive,
                     .is_null = !each.value});
      for (const auto& synonym : each.synonyms) {
        out.back().synonyms.push_back(
            {.name = synonym.name, .value = synonym.value, .source = SourceName(synonym.source)});
      }
    }
  }
  std::ranges::sort(out, {}, &ConfigInfo::name);
  return out;
}

std::optional<std::string> FindTopicConfig(Cluster& cluster, const std::string& topic,
                                           std::string_view name) {
  const auto configs = DescribeConfigs(cluster, ConfigOwner::Topic(topic));
  if (!configs) return std::nullopt;
  const auto found = std::ranges::find(*configs, name, &ConfigInfo::name);
  return found == configs->end() ? std::nullopt : std::optional(found->value);
}

Result<std::vector<std::string>> ListGroupsWithConfigs(Cluster& cluster) {
  return ListConfigResources(cluster, kafka::kGroupResource, "the list of groups with configs");
}

Result<std::vector<std::string>> ListSubscriptions(Cluster& cluster) {
  return ListConfigResources(cluster, kafka::kClientMetricsResource, "the list of subscriptions");
}

Status AlterConfigs(Cluster& cluster, const ConfigOwner& owner,
                    const std::vector<ConfigEdit>& edits, bool dry_run) {
  const ConfigChange change{owner, edits};
  return AlterConfigs(cluster, std::span(&change, 1), dry_run);
}

Status AlterConfigs(Cluster& cluster, std::span<const ConfigChange> changes, bool dry_run) {
  std::deque<std::string> names;  // the request views them
  kafka::IncrementalAlterConfigsRequest request;
  request.validate_only = dry_run;
  for (const auto& [owner, edits] : changes) {
    auto& resource = request.resources.emplace_back();
    SetOwner(resource, owner, names.emplace_back(ResourceName(owner)));
    for (const auto& edit : edits) {
      auto& config = resource.configs.emplace_back();
      config.name = edit.name;
      config.config_operation = edit.value ? kSet : kDelete;
      config.value = edit.value ? std::optional<std::string_view>(*edit.value) : std::nullopt;
    }
  }
  const ConfigOwner& owner = changes.front().owner;
  // Apache Kafka lets each broker check its own configs. Kronika takes them anywhere, except for
  // the paths of cordoned directories.
  if (owner.kind == ConfigOwner::Kind::kBroker && cluster.brokers().empty())
    KRONIKA_TRY(cluster.DescribeBrokers());
  const bool reached = owner.kind == ConfigOwner::Kind::kBroker && cluster.To(owner.broker);
  KRONIKA_ASSIGN(auto answer, Ask(cluster, reached ? owner : ConfigOwner{}, request));
  for (const auto& each : answer.responses) {
    if (each.error_code == KafkaError::kNone) continue;
    const auto found = std::ranges::find(changes, each.resource_name,
                                         [](const auto& one) { return ResourceName(one.owner); });
    const ConfigOwner& refused = found == changes.end() ? owner : found->owner;
    return std::unexpected(
        FromKafka(each.error_code, refused.Name(), each.error_message.value_or("")));
  }
  return {};
}

bool ViolatesTopicPolicy(const Error& error) {
  return DetailOf(error).starts_with(metadata::kViolationOpening);
}

}  // namespace kronika::client
