// ScrubCounters: what is reported about checks and repairs, of one shard or of all. A value.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>

namespace kronika::broker {

struct ScrubCounters {
  std::int64_t age_ms = 0;  // since the last whole pass ended
  std::int64_t interval_ms = 0;
  std::uint64_t passes = 0;
  std::uint64_t bytes_read = 0;
  std::uint64_t not_compared = 0;
  std::uint64_t repaired = 0;
  std::size_t damaged_replicas = 0;  // without those that are fenced
  std::size_t differing_replicas = 0;

  // The broker has completed a pass only when each shard has.
  void Add(const ScrubCounters& other) {
    age_ms = std::max(age_ms, other.age_ms);
    passes = std::min(passes, other.passes);
    bytes_read += other.bytes_read;
    not_compared += other.not_compared;
    repaired += other.repaired;
    damaged_replicas += other.damaged_replicas;
    differing_replicas += other.differing_replicas;
  }
};

}  // namespace kronika::broker
