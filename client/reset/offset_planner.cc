#include "client/reset/offset_planner.h"

#include <algorithm>

namespace kronika::client {

Result<OffsetPlanner::Resolved> OffsetPlanner::Resolve(const TopicPartition& where,
                                                       const SeekTarget& target,
                                                       std::int64_t committed) {
  switch (target.to) {
    case SeekTarget::To::kEarliest:
      return ResolveTimestamp(where, kStartOfLog);
    case SeekTarget::To::kLatest:
      return ResolveTimestamp(where, kEndOfLog);
    case SeekTarget::To::kTime:
      // Negative timestamps would mean the ends of the log.
      return ResolveTimestamp(where, std::max<std::int64_t>(0, target.number));
    case SeekTarget::To::kOffset:
      return Resolved{target.number};
    case SeekTarget::To::kCurrent:
      if (committed < 0) return ResolveTimestamp(where, kEndOfLog);
      return Resolved{committed};
    case SeekTarget::To::kShift:
      if (committed >= 0)
        return Resolved{committed + std::min(target.number, INT64_MAX - committed)};
      return Fail(ErrorCode::kInvalidArgument, "there is no committed offset to shift",
                  where.Describe());
  }
  std::unreachable();
}

Result<std::int64_t> OffsetPlanner::Clamp(const TopicPartition& where, std::int64_t offset) {
  KRONIKA_ASSIGN(const auto start, OffsetAt(where, kStartOfLog));
  KRONIKA_ASSIGN(const auto end, OffsetAt(where, kEndOfLog));
  return std::clamp(offset, start, std::max(start, end));
}

const KnownOffsets& OffsetPlanner::List(const std::string& topic, std::int64_t timestamp) {
  const auto [entry, is_new] = listed_.try_emplace({topic, timestamp});
  if (is_new) {
    entry->second = ListKnownOffsets(cluster_, topic, timestamp,
                                     deadline_.value_or(cluster_.RequestDeadline()));
  }
  return entry->second;
}

Result<OffsetPlanner::Resolved> OffsetPlanner::ResolveTimestamp(const TopicPartition& where,
                                                                std::int64_t timestamp) {
  KRONIKA_ASSIGN(const auto found, OffsetAt(where, timestamp));
  if (found >= 0) return Resolved{found};
  KRONIKA_ASSIGN(const auto end, OffsetAt(where, kEndOfLog));
  return Resolved{.offset = end, .fell_back_to_end = true};
}

Result<std::int64_t> OffsetPlanner::OffsetAt(const TopicPartition& where, std::int64_t timestamp) {
  const KnownOffsets& known = List(where.topic, timestamp);
  if (known.offsets.contains(where.partition)) return known.offsets.at(where.partition);
  return std::unexpected(
      known.error.value_or(FromKafka(kafka::KafkaError::kLeaderNotAvailable, where.Describe())));
}

}  // namespace kronika::client
