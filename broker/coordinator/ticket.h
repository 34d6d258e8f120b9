// What a coordinator's state machine gets with every call. Values.
#pragma once

#include <cstdint>

namespace kronika::broker {

// Names a call until it is answered.
using Ticket = std::uint64_t;

// Both clocks of the leader: the first for time limits, without what its process stood still; the
// second for what is written.
struct CoordinatorTime {
  std::int64_t steady_ms = 0;
  std::int64_t wall_ms = 0;
  bool may_expire = true;  // offsets and transactional ids, by the deletion gate
};

}  // namespace kronika::broker
