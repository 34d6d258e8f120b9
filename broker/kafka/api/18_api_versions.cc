// ApiVersions (key 18), versions 0-5: which APIs are served, in which versions.
//
//   v0-v2  the table; v1 adds throttle time
//   v3     flexible; the client says its software's name and version, which are checked (KIP-511)
//   v3     features: which metadata versions this broker knows, and which one the cluster runs
//   v4     features with a minimum of 0 may be named: those of features.h
//   v5     the client says which cluster and broker it means; a client that means another one is
//          told to bootstrap again (KIP-1242)
//
// The response header is version 0 in all of them, so that a client can read it before anything is
// agreed on.
#include "proto/kafka/api_versions.h"

#include <algorithm>

#include "broker/kafka/api/features.h"
#include "broker/kafka/api/serve.h"
#include "proto/kafka/features.h"

namespace kronika::broker {
namespace {

using kafka::ApiVersionsRequest;
using kafka::ApiVersionsResponse;

constexpr std::int16_t kSoftwareFirstVersion = 3;
constexpr std::int16_t kLevelZeroFirstVersion = 4;
constexpr std::int16_t kIdentityFirstVersion = 5;

bool IsAlphanumeric(char c) {
  return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9');
}

// KIP-511: letters, digits, '.' and '-', beginning and ending with a letter or digit.
bool IsSoftwareText(std::string_view text) {
  return !text.empty() && IsAlphanumeric(text.front()) && IsAlphanumeric(text.back()) &&
         std::ranges::all_of(text,
                             [](char c) { return IsAlphanumeric(c) || c == '.' || c == '-'; });
}

KafkaError Check(const Services& services, const ApiVersionsRequest& request,
                 std::int16_t version) {
  if (version >= kSoftwareFirstVersion && (!IsSoftwareText(request.client_software_name) ||
                                           !IsSoftwareText(request.client_software_version))) {
    return KafkaError::kInvalidRequest;
  }
  if (version >= kIdentityFirstVersion) {
    const bool other_cluster =
        request.cluster_id.has_value() &&
        *request.cluster_id != services.metadata->Image()->cluster.ToString();
    const bool other_broker = request.node_id >= 0 && request.node_id != services.broker.value;
    if (other_cluster || other_broker) return KafkaError::kRebootstrapRequired;
  }
  return KafkaError::kNone;
}

void AddRow(ApiVersionsResponse& response, const kafka::ApiInfo& api) {
  const kafka::VersionRange versions = api.advertise.value_or(api.serve);
  auto& row = response.api_keys.emplace_back();
  row.api_key = static_cast<std::int16_t>(api.key);
  row.min_version = versions.first;
  row.max_version = versions.last;
}

// Clients use telemetry as soon as they see its keys, so those wait for a subscription.
bool IsOffered(const metadata::Image& image, kafka::ApiKey api) {
  using enum kafka::ApiKey;
  return (api != kGetTelemetrySubscriptions && api != kPushTelemetry) ||
         !image.telemetry_subscriptions.empty();
}

void AddApis(const metadata::Image& image, ApiVersionsResponse& response) {
  for (const auto& api : kafka::ApiTable()) {
    if (api.advertise && IsOffered(image, api.key)) AddRow(response, api);
  }
}

void AddSupportedFeatures(std::int16_t version, ApiVersionsResponse& response) {
  const auto add = [&](std::string_view name, kafka::VersionRange levels) {
    auto& known = response.supported_features.emplace_back();
    known.name = name;
    known.min_version = levels.first;
    known.max_version = levels.last;
  };
  add(kafka::kMetadataVersionFeature, {1, metadata::kFormatVersion});
  if (version < kLevelZeroFirstVersion) return;
  for (const FeatureLevel& feature : kFeatureLevels) add(feature.name, {0, feature.level});
}

// A cluster that was not founded yet runs none. Clients believe the broker with the highest epoch.
void AddFinalizedFeatures(const metadata::Image& image, ApiVersionsResponse& response) {
  if (image.format_version == 0) return;
  response.finalized_features_epoch = static_cast<std::int64_t>(image.applied.value);
  const auto add = [&](std::string_view name, std::int16_t level) {
    auto& runs = response.finalized_features.emplace_back();
    runs.name = name;
    runs.min_version_level = level;
    runs.max_version_level = level;
  };
  add(kafka::kMetadataVersionFeature, static_cast<std::int16_t>(image.format_version));
  for (const FeatureLevel& feature : kFeatureLevels) add(feature.name, feature.level);
}

void Answer(const Services& services, const RequestContext& context,
            Allowed<ApiVersionsRequest> request, Reply<ApiVersionsResponse> reply) {
  ApiVersionsResponse response;
  response.error_code = Check(services, *request, context.version);
  if (response.error_code == KafkaError::kNone) {
    const auto image = services.metadata->Image();
    AddApis(*image, response);
    AddSupportedFeatures(context.version, response);
    AddFinalizedFeatures(*image, response);
    context.connection->software_name = request->client_software_name;
    context.connection->software_version = request->client_software_version;
  }
  reply(response);
}

}  // namespace

void AnswerUnknownApiVersions(ReplyPath path) {
  ApiVersionsResponse response;
  response.error_code = KafkaError::kUnsupportedVersion;
  AddRow(response, kafka::GetApi(kafka::ApiKey::kApiVersions));
  Reply<ApiVersionsResponse>(std::move(path)).Send(response, 0);
}

}  // namespace kronika::broker

KRONIKA_SERVE_WITH(ApiVersions, &broker::Answer)
