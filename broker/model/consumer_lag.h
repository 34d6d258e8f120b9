// The lag of a consumer group in one partition, as the metrics, the console and the commands
// report it. Pure; any thread.
#pragma once

#include <algorithm>
#include <cstdint>

namespace kronika::broker {

struct ConsumerPosition {
  std::int64_t committed = 0;
  std::int64_t log_start = 0;
  std::int64_t high_watermark = 0;

  // The first record that the group can still read. Deleted records are not lag.
  std::int64_t next() const { return std::max(committed, log_start); }
  // Never negative, although a group may commit beyond the end.
  std::int64_t lag() const { return high_watermark - std::min(high_watermark, next()); }
};

}  // namespace kronika::broker
