// What a committed control entry (state/control_entry.h) does to a replica's log.
//
// On the shard's loop.
#pragma once

#include "broker/partition/replica_log.h"

namespace kronika::broker {

// Whether it set the log's start or ended a mirror, which waiters must learn. An error: the entry
// is none that a leader of this log proposed.
Result<bool> ApplyControlEntry(ReplicaLog& log, const raft::Entry& entry, bool leads);

}  // namespace kronika::broker
