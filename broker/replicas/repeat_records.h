// The step of a checkpoint that lets its mark pass the groups which it could not capture: their
// first records, terms and votes go into the journal again. On the shard's loop.
#pragma once

#include <vector>

#include "base/scope.h"
#include "raft/group/group.h"

namespace kronika::broker {

// `done` runs once all is durable, perhaps inside the call. A write waits for those of its group
// before it, and those may wait for this checkpoint (SAFETY B11), so it fails after two seconds.
void RepeatRecords(Scope& scope, const std::vector<raft::Group*>& groups, Callback<void> done);

}  // namespace kronika::broker
