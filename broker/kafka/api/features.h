// Kafka's features (KIP-584), for ApiVersions and UpdateFeatures. Every cluster that serves clients
// has each of them at its level. Constants; any thread.
#pragma once

#include <cstdint>
#include <string_view>

#include "proto/kafka/features.h"

namespace kronika::broker {

struct FeatureLevel {
  std::string_view name;
  std::int16_t level = 0;
};

inline constexpr FeatureLevel kFeatureLevels[] = {{kafka::kTransactionVersionFeature, 2},
                                                  {kafka::kGroupVersionFeature, 1},
                                                  {kafka::kShareVersionFeature, 2},
                                                  {kafka::kStreamsVersionFeature, 1}};

}  // namespace kronika::broker
