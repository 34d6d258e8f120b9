// What a leader still has to send to a broker that catches up by installs. A plain value.
#pragma once

#include <cstdint>

#include "base/ids.h"

namespace kronika::raft {

struct CatchUp {
  BrokerId broker = kNoBroker;
  std::uint64_t partitions = 0;  // whose install runs or is queued
  // A partition whose install has not begun counts as the average of those that have.
  std::uint64_t bytes_left = 0;
  std::uint64_t bytes_per_second = 0;  // that were sent lately
  std::int64_t seconds_left = -1;      // -1: not known yet, or producers write faster
};

}  // namespace kronika::raft
