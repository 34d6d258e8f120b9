// What recoveries have cut off a partition's log, and what that means for the positions of groups.
//
// Pure; any thread. Source: safety rule B14; decision 0101. New records reuse the offsets of lost
// ones, so a position from before a recovery counts only up to the end that the log had then.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <utility>

#include "metadata/image/image.h"

namespace kronika::metadata {

// Before the recovery raises the partition's epoch floor. Earlier truncations at or above
// `end_offset` no longer limit anything.
inline void AddTruncation(Partition& partition, Index at, std::int64_t end_offset) {
  auto& all = partition.truncations;
  const bool has_earlier_records = !all.empty() && all.back().end_offset > 0;
  const Term floor = has_earlier_records ? all.back().epoch_floor : partition.epoch_floor;
  std::erase_if(all, [&](const Truncation& each) { return each.end_offset >= end_offset; });
  all.push_back({.at = at, .end_offset = end_offset, .epoch_floor = floor});
}

// The offset to which `offset`, committed at that metadata index, is lowered. None: the record
// before it and all earlier ones have survived, and so has the one at it.
inline std::optional<std::int64_t> LoweredOffset(const Topic& topic, std::int32_t partition,
                                                 std::int64_t offset, Index committed_at) {
  if (partition < 0 || partition >= std::ssize(topic.partitions)) return std::nullopt;
  const auto& all = topic.partitions[static_cast<std::size_t>(partition)]->truncations;
  const auto next = std::ranges::upper_bound(all, committed_at, {}, &Truncation::at);
  if (next == all.end() || offset < next->end_offset) return std::nullopt;
  return next->end_offset;
}

// Whether a reader of surviving records can have this position, although its epoch is from before
// the last recovery.
inline bool IsSurvivingPosition(const Partition& partition, std::int64_t offset, Term epoch) {
  if (partition.truncations.empty()) return false;
  const Truncation& last = partition.truncations.back();
  return offset <= last.end_offset && epoch > last.epoch_floor;
}

// The index of the last recovery that left the partition without records, or 0.
inline Index EmptiedAt(const Partition& partition) {
  const auto& all = partition.truncations;
  return all.empty() || all.front().end_offset > 0 ? Index{} : all.front().at;
}

}  // namespace kronika::metadata
