// See checkpoint_pace.h.
#include "broker/replicas/checkpoint_pace.h"

#include <algorithm>

namespace kronika::broker {

Duration CheckpointPace::TimeToSpread(std::size_t replicas) {
  constexpr Duration kPerReplica = std::chrono::milliseconds(50);
  return std::min<Duration>(kPerReplica * static_cast<std::int64_t>(replicas),
                            std::chrono::minutes(1));
}

std::size_t CheckpointPace::ReplicasDue() const {
  constexpr std::size_t kTogetherMax = 16;
  const std::uint64_t spread_bytes =
      std::min(journal_bytes_used + journal_bytes_left, memory_bytes) / 2;
  if (journal_bytes_used >= spread_bytes || elapsed >= TimeToSpread(replicas)) return replicas;
  const std::size_t by_space = replicas * journal_bytes_used / spread_bytes;
  const auto by_time = static_cast<std::size_t>(elapsed * static_cast<std::int64_t>(replicas) /
                                                TimeToSpread(replicas));
  // The more replicas, the fewer bytes each has, and the more they gain by sharing a sync.
  const std::size_t together = std::clamp<std::size_t>(replicas / 250, 1, kTogetherMax);
  return std::min(kFirstReplicas + (std::max(by_space, by_time) / together * together), replicas);
}

std::optional<std::uint64_t> CheckpointPace::JournalRateLimit() const {
  // A shorter checkpoint cannot stall a producer for long, and its speed is hard to estimate.
  constexpr Duration kElapsedMin = std::chrono::seconds(1);
  constexpr std::uint64_t kLastStepsMs = 500;
  constexpr std::uint64_t kBytesPerSecondMin = 1 << 20;
  // Early estimates are too long: many flushes are half done, and throttling speeds them up.
  constexpr std::uint64_t kFlushingMsMax = 30'000;
  const bool is_far_behind = 2 * replicas_flushed < ReplicasDue();
  if (elapsed < kElapsedMin || journal_bytes_used < journal_bytes_left / (is_far_behind ? 3 : 1))
    return std::nullopt;
  const auto elapsed_ms = static_cast<std::uint64_t>(elapsed / std::chrono::milliseconds(1));
  const std::uint64_t flushing_ms =
      std::min(elapsed_ms * (replicas - replicas_flushed) / (replicas_flushed + kFirstReplicas),
               kFlushingMsMax);
  return std::max(journal_bytes_left * 1000 / (flushing_ms + kLastStepsMs), kBytesPerSecondMin);
}

}  // namespace kronika::broker
