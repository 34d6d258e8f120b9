// The table of features, and the words of a refusal; see features.h.
#include "broker/kafka/api/features.h"

#include <fmt/core.h>

#include <utility>

#include "base/planted.h"
#include "metadata/image/format_version.h"
#include "proto/kafka/features.h"

namespace kronika::broker {
namespace {

// In the order of Feature.
constexpr FeatureLevel kLevels[] = {{.name = kafka::kTransactionVersionFeature,
                                     .level = 2,
                                     .metadata_version = metadata::kVersionOfTransactions,
                                     .words = "transactions"},
                                    {.name = kafka::kGroupVersionFeature,
                                     .level = 1,
                                     .metadata_version = metadata::kVersionOfConsumerGroups,
                                     .words = "groups with group.protocol=consumer"},
                                    {.name = kafka::kShareVersionFeature,
                                     .level = 2,
                                     .metadata_version = metadata::kVersionOfShareGroups,
                                     .words = "share groups"},
                                    {.name = kafka::kStreamsVersionFeature,
                                     .level = 1,
                                     .metadata_version = metadata::kVersionOfStreamsGroups,
                                     .words = "groups with group.protocol=streams"}};

// A broker that reaches its controller has its image confirmed every second
// (membership/freshness.h).
constexpr Duration kImageAgeMax = std::chrono::seconds(3);

bool IsBehind(const Services& services) {
  if (!services.metadata_age) return false;
  const auto age = services.metadata_age();
  return !age || *age > kImageAgeMax;
}

}  // namespace

std::span<const FeatureLevel> FeatureLevels() {
  return kLevels;
}

bool HasFeature(const metadata::Image& image, Feature feature) {
  return image.format_version >= kLevels[std::to_underlying(feature)].metadata_version ||
         KRONIKA_PLANTED("transactions-before-upgrade");
}

std::optional<FeatureRefusal> MissingFeature(const Services& services, Feature feature) {
  const auto image = services.metadata->Image();
  if (HasFeature(*image, feature)) return std::nullopt;
  if (image->format_version == 0 || IsBehind(services)) {
    return FeatureRefusal{.error = KafkaError::kCoordinatorNotAvailable,
                          .text = "this broker's metadata is not up to date"};
  }
  const FeatureLevel& needed = kLevels[std::to_underlying(feature)];
  return FeatureRefusal{
      .error = KafkaError::kUnsupportedVersion,
      .text = fmt::format("{} need metadata version {}, but the cluster is at version {}: upgrade "
                          "every broker, then run `kronika cluster upgrade`",
                          needed.words, needed.metadata_version, image->format_version)};
}

bool IsLibrdkafka(std::string_view software) {
  return software.contains("rdkafka") || software.starts_with("confluent-kafka");
}

KafkaError ErrorOfFindCoordinator(const FeatureRefusal& refusal, std::string_view software) {
  return IsLibrdkafka(software) && !kafka::IsRetriable(refusal.error)
             ? KafkaError::kClusterAuthorizationFailed
             : refusal.error;
}

}  // namespace kronika::broker
