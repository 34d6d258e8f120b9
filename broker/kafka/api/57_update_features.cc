// UpdateFeatures (key 57), versions 0-2: any broker takes it; the controller raises the cluster's
// metadata version once every registered broker knows it. The answer waits until all live brokers
// act by the new version, so that the client's next request meets its rules everywhere.
//
//   v1   only asks whether it can be done; the kind of the change
//   v2   only the error of the whole request; before, each feature repeats it
//
// Kafka's features (features.h) already have their levels. Nothing is ever lowered.
// Source: Kafka protocol guide; KIP-584.
#include "proto/kafka/update_features.h"

#include <fmt/core.h>

#include <utility>

#include "broker/kafka/api/features.h"
#include "broker/kafka/api/serve.h"
#include "proto/kafka/features.h"

namespace kronika::broker {
namespace {

using kafka::UpdateFeaturesRequest;
using kafka::UpdateFeaturesResponse;

constexpr std::int16_t kOneErrorFirst = 2;
constexpr std::int8_t kUpgrade = 1;

// What becomes of the whole request becomes of each of its features.
UpdateFeaturesResponse Tell(const std::vector<std::string>& features, std::int16_t version,
                            KafkaError error, const std::string& text) {
  UpdateFeaturesResponse response;
  std::optional<std::string> message;
  if (error != KafkaError::kNone) message = text;
  response.error_code = error;
  response.error_message = message;
  if (version >= kOneErrorFirst) return response;
  for (const auto& feature : features) {
    auto& result = response.results.emplace_back();
    result.feature = feature;
    result.error_code = error;
    result.error_message = message;
  }
  return response;
}

KafkaError ToKafka(const Error& error) {
  const bool refused =
      error.code == ErrorCode::kInvalidArgument || error.code == ErrorCode::kUnsupported;
  return refused ? KafkaError::kInvalidUpdateVersion : FromError(error);
}

// The metadata version at which the feature has the level that `update` asks for.
Result<std::int16_t> VersionFor(const metadata::Image& image,
                                const UpdateFeaturesRequest::Update& update) {
  const auto refuse = [](std::string text) {
    return Fail(ErrorCode::kInvalidArgument, std::move(text));
  };
  const std::int16_t level = update.max_version_level;
  // The raise cannot be undone, so a request that calls itself a downgrade never causes it.
  if (level < 1 || update.allow_downgrade || update.upgrade_type != kUpgrade)
    return refuse("the metadata version and its features cannot be downgraded");
  if (update.feature == kafka::kMetadataVersionFeature) return level;
  std::string names(kafka::kMetadataVersionFeature);
  for (const FeatureLevel& feature : kFeatureLevels) {
    names += fmt::format(", {}", feature.name);
    if (feature.name != update.feature) continue;
    if (level != feature.level)
      return refuse(fmt::format("{} can only be raised to {}", feature.name, feature.level));
    return static_cast<std::int16_t>(image.format_version);
  }
  return refuse(
      fmt::format("unknown feature {}; the supported features are {}", update.feature, names));
}

void Answer(const Services& services, const RequestContext& context,
            Allowed<UpdateFeaturesRequest> request, Reply<UpdateFeaturesResponse> reply) {
  std::vector<std::string> features;
  for (const auto& update : request->feature_updates) features.emplace_back(update.feature);
  const auto refuse = [&](KafkaError error, const std::string& text) {
    reply(Tell(features, context.version, error, text));
  };
  if (features.empty())
    return refuse(KafkaError::kInvalidRequest, "the request specifies no feature to update");
  std::int16_t wanted = 0;
  for (const auto& update : request->feature_updates) {
    const auto needed = VersionFor(*services.metadata->Image(), update);
    if (!needed) return refuse(KafkaError::kInvalidUpdateVersion, needed.error().text);
    if (wanted != 0 && *needed != wanted) {
      return refuse(KafkaError::kInvalidUpdateVersion,
                    "the requested feature levels belong to different metadata versions: request "
                    "levels of the same version");
    }
    wanted = *needed;
  }
  const op::RaiseVersion::Request call{.version = static_cast<std::uint32_t>(wanted),
                                       .validate_only = request->validate_only};
  auto answer = [features, version = context.version,
                 reply = std::move(reply)](const Status& raised) mutable {
    reply(Tell(features, version, raised ? KafkaError::kNone : ToKafka(raised.error()),
               raised ? "" : raised.error().text));
  };
  const Instant deadline = DeadlineOf(services, *request);
  services.admin->Call<op::RaiseVersion>(
      *context.caller, call, deadline,
      [&services, call, deadline, answer = std::move(answer)](Result<Nothing> raised) mutable {
        if (!raised) return answer(std::unexpected(std::move(raised).error()));
        if (call.validate_only) return answer({});
        services.await_applied(deadline - services.loop->Now(), std::move(answer));
      });
}

}  // namespace
}  // namespace kronika::broker

KRONIKA_SERVE_WITH(UpdateFeatures, &broker::Answer)
