// How far a replica's log is on its way to being served.
//
//   kWaitsForFolder ─────────────────────────────▶ kOpen ─▶ kDamaged
//   kWaitsToSwap ─▶ kSwapping ─▶ kReadingState ──────▲
//                       ▲─────────── a full install ─┘
#pragma once

#include <cstdint>

namespace kronika::broker {

// Committed entries wait in every state before kOpen. The log exists from kReadingState on.
enum class ReplicaState : std::uint8_t {
  kWaitsForFolder,  // which its former owner has not left yet, or whose name is not known
  kWaitsToSwap,     // the same; the journal names an install whose segments go there first
  kSwapping,        // the segments of an install take the place of the old ones
  kReadingState,    // what the installed records add up to is made anew (partition_state.h)
  kOpen,
  kDamaged,  // an entry or the manifest was: nothing more is applied, served or checkpointed
};

}  // namespace kronika::broker
