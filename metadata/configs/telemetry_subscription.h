// A telemetry subscription says which clients push which of their metrics, and how often. It is a
// config resource of the type CLIENT_METRICS, and exists while any of its configs is set.
//
// Pure; any thread. Source: KIP-714.
#pragma once

#include <array>
#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "metadata/configs/topic_configs.h"

namespace re2 {
class RE2;
}

namespace kronika::metadata {

inline constexpr std::int32_t kPushIntervalMsDefault = 300'000;
inline constexpr std::string_view kAllClientMetrics = "*";

// What `match` can select clients by.
inline constexpr std::array<std::string_view, 6> kClientSelectors = {
    "client_instance_id",    "client_id",         "client_software_name", "client_software_version",
    "client_source_address", "client_source_port"};
// A client's value for each of them.
using ClientTraits = std::array<std::string_view, kClientSelectors.size()>;

// Sorted by name.
std::span<const ConfigDefinition> SubscriptionConfigs();
// Every config of the table. `own` has those that are set.
std::vector<DescribedConfig> DescribeSubscriptionConfigs(std::span<const ConfigValue> own);

class TelemetrySubscription {
 public:
  // Of a pattern and of a client's value. A longer value matches no pattern.
  static constexpr std::size_t kMatchedBytesMax = 1024;

  // Each of `configs` has passed CheckConfig(). kInvalidArgument: `match` is malformed.
  static Result<TelemetrySubscription> Parse(std::span<const ConfigValue> configs);

  bool Matches(const ClientTraits& client) const;
  const std::vector<std::string>& metric_prefixes() const { return metric_prefixes_; }
  std::int32_t interval_ms() const { return interval_ms_; }

 private:
  Status ParseMatch(std::string_view list);

  std::vector<std::string> metric_prefixes_;
  std::int32_t interval_ms_ = kPushIntervalMsDefault;
  std::array<std::shared_ptr<const re2::RE2>, kClientSelectors.size()> patterns_;  // null: any
};

}  // namespace kronika::metadata
