// Splits a share group's lag in one partition by what its records wait for.
//
// On the partition's loop. Nothing is written.
#pragma once

#include <functional>

#include "broker/share/share_environment.h"
#include "broker/share/share_offsets.h"

namespace kronika::broker {

struct LagQuery {
  const ShareGroupState& state;  // only read inside the call
  std::int64_t locked = 0;
  std::int64_t delay_ms = 0;  // the group's fixed delay
};

// `done` runs once, within half a second. What the log has not told by then is left out: the
// oldest record's time, and the records that wait for the fixed delay.
void SplitLag(Loop& loop, ShareHost& host, const LagQuery& query,
              std::move_only_function<void(LagParts)> done);

}  // namespace kronika::broker
