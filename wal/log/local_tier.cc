// See local_tier.h.
#include "wal/log/local_tier.h"

#include <algorithm>
#include <ranges>

#include "base/check.h"
#include "wal/log/log_core.h"

namespace kronika::wal {

void SetLocalStart(PartitionLog& log, std::int64_t offset) {
  LogCore& core = *log.core();
  if (offset <= core.log_start_offset) return;
  KRONIKA_CHECK(offset <= core.end_offset);
  core.log_start_offset = offset;
  core.TrimFront();
}

std::uint64_t BytesFrom(const PartitionLog& log, std::int64_t offset) {
  const LogCore& core = *log.core();
  if (offset >= core.end_offset) return 0;
  std::uint64_t out = core.pending.bytes();
  for (const PendingBatch& batch : core.pending.batches()) {
    if (batch.header.base_offset >= offset) break;
    out -= batch.bytes.size();
  }
  for (const auto& segment : std::views::reverse(core.segments)) {
    if (segment->base_offset() >= offset) {
      out += segment->bytes();
      continue;
    }
    if (!segment->chunks_loaded()) break;
    const auto next = std::ranges::lower_bound(segment->chunks(), offset, {}, &Chunk::base_offset);
    if (next != segment->chunks().end()) out += segment->bytes() - next->position;
    break;
  }
  return out;
}

std::int64_t LastAppendTime(const PartitionLog& log) {
  return log.core()->last_append_time_ms;
}

std::uint32_t CountRemovals(const PartitionLog& log) {
  return log.core()->removals;
}

}  // namespace kronika::wal
