// Installs: a state machine's state, sent by a leader to a replica that the log no longer reaches
// (SAFETY A8). One run per (group, replica), chunk by chunk on the catch-up lane.
//
//   InstallSender                                   InstallReceiver
//   first chunk, with the LogStart ───────────────▶ is it of this replica's history? (A17)
//   ◀──────────────── what the replica has already, and how many chunks may be in flight
//   chunks ───────────────────────────────────────▶ staged in order, each one answered
//   the last one ─────────────────────────────────▶ `installed` in the journal, swap, answer
//
// On the manager's loop. What the two halves share.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>

#include "raft/group/group.h"

namespace kronika::raft {

inline constexpr std::size_t kInstallChunkBytes = 512 << 10;
inline constexpr std::uint32_t kInstallWindowChunks = 32;

using FindGroup = std::function<Group*(GroupId)>;

struct InstallCounters {
  std::uint64_t started = 0;
  std::uint64_t sent = 0;
  std::uint64_t sent_partial = 0;  // of these
  std::uint64_t sent_bytes = 0;    // also of those that failed
  std::uint64_t failed = 0;
  std::uint64_t received = 0;
};

}  // namespace kronika::raft
