// Which segments retention removes from a log: the decision alone.
//
// Pure. Whole segments go, the oldest first, and the one that is written to with them.
// 1. A record is as old as the smaller of its timestamp and the time of its append: one from the
//    future does not pin its segment. A segment is as young as its youngest record.
// 2. By size a segment goes if the rest of the log is still as large as the limit.
//
// Source: Kafka's retention.ms and retention.bytes.
#pragma once

#include <cstdint>
#include <vector>

#include "wal/log/cleaning_plan.h"

namespace kronika::wal {

struct RetentionRules {
  std::int64_t ms = -1;     // -1: for ever
  std::int64_t bytes = -1;  // -1: all
  bool keep_all() const { return ms < 0 && bytes < 0; }
  bool operator==(const RetentionRules&) const = default;
};

struct Expiry {
  std::int64_t before = 0;  // records below go
  std::uint64_t bytes = 0;
  std::size_t segments = 0;
  std::size_t by_age = 0;          // of them; the others go by size
  std::uint64_t remote_bytes = 0;  // of the extents that go, in a tiered log
};

// `segments` in order; the last one ends where the log does. `last_append_time_ms`: of its newest
// record.
Expiry PlanExpiry(const std::vector<SegmentFacts>& segments, std::int64_t last_append_time_ms,
                  const RetentionRules& rules, std::int64_t now_ms);

}  // namespace kronika::wal
