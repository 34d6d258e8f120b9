// DiskRoom: what a broker says to the others of the room on its data directory's disk. Each frame
// carries it, so a leader knows it of its followers with every answer to a beat.
#pragma once

#include <cstdint>

namespace kronika::raft {

enum class DiskRoom : std::uint8_t {
  kUnsaid = 0,      // not known yet
  kEnough = 1,      // partitions may be led and written there
  kLow = 2,         // partitions led there take no records
  kNearlyFull = 3,  // replicas there take nothing of leaders elsewhere, either
};

constexpr bool IsShort(DiskRoom room) {
  return room == DiskRoom::kLow || room == DiskRoom::kNearlyFull;
}

}  // namespace kronika::raft
