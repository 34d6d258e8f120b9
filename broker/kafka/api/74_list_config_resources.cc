// ListConfigResources (key 74), versions 0-1: the topics, brokers and loggers whose configs can be
// described, the groups that have configs of their own, and the telemetry subscriptions.
//
//   v0   asks for the subscriptions
//   v1   may name types; none are all
//
// Source: Kafka protocol guide; KIP-1142.
#include "proto/kafka/list_config_resources.h"

#include <algorithm>
#include <string>

#include "broker/kafka/api/logger_config.h"
#include "broker/kafka/api/serve.h"

namespace kronika::broker {
namespace {

using kafka::ListConfigResourcesRequest;
using kafka::ListConfigResourcesResponse;

constexpr std::int8_t kKnownTypes[] = {kTopicResource, kBrokerResource, kLoggerResource,
                                       kClientMetricsResource, kGroupResource};

void Answer(const Services& services, const RequestContext& context,
            Allowed<ListConfigResourcesRequest> request, Reply<ListConfigResourcesResponse> reply) {
  const auto& types = request->resource_types;
  const auto is_known = [](std::int8_t type) {
    return std::ranges::find(kKnownTypes, type) != std::end(kKnownTypes);
  };
  if (!std::ranges::all_of(types, is_known))
    return reply(MakeErrorResponse(*request, KafkaError::kUnsupportedVersion));
  const auto wants = [&](std::int8_t type) {
    if (context.version == 0) return type == kClientMetricsResource;
    return types.empty() || std::ranges::find(types, type) != types.end();
  };
  ListConfigResourcesResponse response;
  const auto add = [&](std::int8_t type, std::string name) {
    auto& resource = response.config_resources.emplace_back();
    resource.resource_type = type;
    resource.resource_name = std::move(name);
  };
  const auto image = services.metadata->Image();
  for (const std::int8_t type : {kBrokerResource, kLoggerResource}) {
    if (!wants(type)) continue;
    for (const BrokerId broker : image->RegisteredBrokers())
      add(type, std::to_string(broker.value));
  }
  if (wants(kTopicResource)) {
    image->topic_names.ForEach(
        [&](const std::string& name, const Uuid&) { add(kTopicResource, name); });
  }
  if (wants(kGroupResource)) {
    image->group_configs.ForEach(
        [&](const std::string& id, const auto&) { add(kGroupResource, id); });
  }
  if (wants(kClientMetricsResource)) {
    image->telemetry_subscriptions.ForEach(
        [&](const std::string& name, const auto&) { add(kClientMetricsResource, name); });
  }
  reply(response);
}

}  // namespace
}  // namespace kronika::broker

KRONIKA_SERVE_WITH(ListConfigResources, &broker::Answer)
