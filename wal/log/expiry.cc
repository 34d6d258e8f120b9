// See expiry.h.
#include "wal/log/expiry.h"

#include <algorithm>
#include <limits>

#include "wal/record_batch.h"

namespace kronika::wal {
namespace {

// Manifests of version 1's programs may lack the time of the last append: then only what the
// records say counts.
std::int64_t YoungestOf(const SegmentFacts& segment, std::int64_t appended_ms) {
  const bool known = appended_ms > 0 && appended_ms >= segment.first_append_time_ms;
  const std::int64_t latest = known ? appended_ms : std::numeric_limits<std::int64_t>::max();
  return segment.max_timestamp == kNoTimestamp ? latest : std::min(segment.max_timestamp, latest);
}

// Such a segment only fills a gap of a mirror or a restore, and has no age of its own.
bool IsOneEmptyBatch(const SegmentFacts& segment) {
  return segment.bytes == kBatchHeaderBytes && segment.max_timestamp == kNoTimestamp;
}

}  // namespace

Expiry PlanExpiry(const std::vector<SegmentFacts>& segments, std::int64_t last_append_time_ms,
                  const RetentionRules& rules, std::int64_t now_ms) {
  Expiry out;
  std::uint64_t stays = 0;
  for (const SegmentFacts& segment : segments) stays += segment.bytes;
  const auto limit = static_cast<std::uint64_t>(std::max<std::int64_t>(rules.bytes, 0));
  const auto is_old = [&](std::size_t i) {
    const SegmentFacts& segment = segments[i];
    const std::int64_t appended =
        i + 1 < segments.size()
            ? segment.last_append_time_ms.value_or(segments[i + 1].first_append_time_ms)
            : last_append_time_ms;
    return rules.ms >= 0 && now_ms - YoungestOf(segment, appended) > rules.ms;
  };
  for (std::size_t i = 0, with_records = 0; i < segments.size(); ++i) {
    const SegmentFacts& segment = segments[i];
    with_records = std::max(with_records, i);
    while (with_records + 1 < segments.size() && IsOneEmptyBatch(segments[with_records]))
      ++with_records;
    const bool old = is_old(i) || is_old(with_records);
    const bool too_much = rules.bytes >= 0 && stays - segment.bytes >= limit;
    if (!old && !too_much) break;
    stays -= segment.bytes;
    out.before = segment.end_offset;
    out.bytes += segment.bytes;
    ++out.segments;
    out.by_age += old ? 1 : 0;
  }
  return out;
}

}  // namespace kronika::wal
