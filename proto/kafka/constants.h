// Kafka's internal topic names and config resource types, shared by the broker and the tools.
//
// Constants; any thread.
#pragma once

#include <cstdint>
#include <string_view>

namespace kronika::kafka {

inline constexpr std::string_view kOffsetsTopic = "__consumer_offsets";
inline constexpr std::string_view kTransactionTopic = "__transaction_state";

constexpr bool IsInternalTopic(std::string_view name) {
  return name == kOffsetsTopic || name == kTransactionTopic;
}

inline constexpr std::int8_t kTopicResource = 2;
inline constexpr std::int8_t kBrokerResource = 4;
inline constexpr std::int8_t kClientMetricsResource = 16;
inline constexpr std::int8_t kGroupResource = 32;

}  // namespace kronika::kafka
