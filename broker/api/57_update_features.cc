// UpdateFeatures (key 57), versions 0-2: any broker takes it; the controller raises the cluster's
// metadata version once every registered broker knows it.
//
//   v1   only asks whether it can be done; the kind of the change
//   v2   one error for the whole request instead of one a feature
//
// There is one feature, and it is never lowered. Source: Kafka protocol guide; KIP-584.
#include "proto/kafka/update_features.h"

#include <algorithm>
#include <utility>

#include "broker/api/serve.h"
#include "proto/kafka/features.h"

namespace kronika::broker {
namespace {

using kafka::UpdateFeaturesRequest;
using kafka::UpdateFeaturesResponse;

constexpr std::int16_t kOneErrorFirst = 2;

// What becomes of the whole request becomes of each of its features.
UpdateFeaturesResponse Tell(const std::vector<std::string>& features, std::int16_t version,
                            KafkaError error, const std::string& text) {
  UpdateFeaturesResponse response;
  response.error_message.reset();
  std::optional<std::string> message;
  if (error != KafkaError::kNone) message = text;
  if (version >= kOneErrorFirst) {
    response.error_code = error;
    response.error_message = message;
    return response;
  }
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

void Answer(const Services& services, const RequestContext& context,
            Allowed<UpdateFeaturesRequest> request, Reply<UpdateFeaturesResponse> reply) {
  std::vector<std::string> features;
  for (const auto& update : request->feature_updates) features.emplace_back(update.feature);
  const auto refuse = [&](KafkaError error, const std::string& text) {
    reply(Tell(features, context.version, error, text));
  };
  if (features.size() != 1)
    return refuse(KafkaError::kInvalidRequest, "one feature is expected, and there is one");
  if (features.front() != kafka::kMetadataVersionFeature) {
    return refuse(KafkaError::kInvalidUpdateVersion,
                  "there is no feature " + features.front() + " here; there is " +
                      std::string(kafka::kMetadataVersionFeature));
  }
  VersionCall call{.version = request->feature_updates.front().max_version_level,
                   .validate_only = request->validate_only,
                   .deadline = services.loop->Now() +
                               std::chrono::milliseconds(std::max(request->timeout_ms, 0)),
                   .caller = *context.caller};
  if (call.version < 1)
    return refuse(KafkaError::kInvalidUpdateVersion, "the metadata version is never lowered");
  services.admin->RaiseVersion(
      call, [features, version = context.version, reply = std::move(reply)](Status raised) mutable {
        reply(Tell(features, version, raised ? KafkaError::kNone : ToKafka(raised.error()),
                   raised ? "" : raised.error().text));
      });
}

}  // namespace
}  // namespace kronika::broker

KRONIKA_SERVE_WITH(UpdateFeatures, &broker::Answer)
