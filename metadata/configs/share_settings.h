// What the configs of a share group come to. The table is in group_configs.h.
//
// Pure functions; any thread. Source: KIP-932, KIP-1191; docs/develop/queues.md has our own.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "metadata/configs/broker_configs.h"
#include "metadata/configs/group_configs.h"

namespace kronika::metadata {

inline constexpr std::string_view kDeadLetterTopicConfig = "errors.deadletterqueue.topic.name";

// Where a group begins in a partition that it has not read yet.
struct ShareStart {
  enum class Kind : std::uint8_t { kLatest, kEarliest, kByDuration };
  Kind kind = Kind::kLatest;
  std::int64_t age_ms = 0;  // of kByDuration
};

// Only records that have this header with this value are delivered.
struct HeaderFilter {
  std::string name;
  std::string value;
  bool operator==(const HeaderFilter&) const = default;
};

struct ShareSettings {
  SessionTimes times;
  ShareStart start;
  bool read_committed = false;
  bool may_renew = true;
  std::int32_t lock_duration_ms = 0;
  std::int32_t delivery_count_limit = 0;
  std::int32_t record_locks_max = 0;  // in one partition
  std::int64_t unfinished_max = 0;    // the same
  std::int64_t backoff_ms = 0;        // after the first delivery; doubles with each
  std::int64_t backoff_max_ms = 0;
  std::int64_t delay_ms = 0;
  std::int64_t ttl_ms = -1;  // -1: records do not expire
  std::optional<HeaderFilter> filter;
  std::string dead_letter_topic;  // empty: none
  bool dead_letters_copy_record = false;
};

// Of a group with the configs `own`, on a broker with `defaults`.
ShareSettings ResolveShareSettings(std::span<const ConfigValue> own,
                                   const BrokerSettings& defaults);

// What the table's types and ranges cannot say. kInvalidArgument with a sentence for the client.
Status CheckShareConfigs(std::span<const ConfigValue> own, const BrokerSettings& defaults);

}  // namespace kronika::metadata
