// CheckpointPace: how fast a checkpoint flushes its replicas, and how fast the journal may fill
// meanwhile (docs/decisions/0062). Pure.
//
// 1. The flushes are spread out. The last one starts when half of the journal's free space is used,
//    or half of `memory_bytes`, or after TimeToSpread(), whichever comes first.
// 2. If the disk cannot keep up, the journal is throttled so that its free space lasts.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>

#include "base/loop.h"

namespace kronika::broker {

struct CheckpointPace {
  static constexpr std::size_t kFirstReplicas = 8;  // start at once
  static Duration TimeToSpread(std::size_t replicas);

  // How many of the replicas should have started to flush by now.
  std::size_t ReplicasDue() const;
  // In bytes per second; none if the journal need not be throttled.
  std::optional<std::uint64_t> JournalRateLimit() const;

  std::size_t replicas = 0;
  std::size_t replicas_flushed = 0;
  Duration elapsed = {};
  std::uint64_t journal_bytes_used = 0;  // since the checkpoint began
  std::uint64_t journal_bytes_left = 0;
  std::uint64_t memory_bytes = UINT64_MAX;  // for records, which stay there until they are flushed
};

}  // namespace kronika::broker
