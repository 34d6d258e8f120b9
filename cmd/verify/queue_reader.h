// What `kronika verify queue` reads of a cluster: where the group stands, the records that it has
// left, and its dead letters.
//
// One thread at a time; blocking, through a Cluster that the caller owns.
#pragma once

#include <vector>

#include "client/coordinator.h"
#include "cmd/verify/checker.h"
#include "cmd/verify/history_file.h"

namespace kronika::verify {

// Notes them in the history, too. Partitions whose leader does not tell are left out.
Result<std::vector<GroupPosition>> SamplePositions(client::Coordinator& group, const QueueRun& run,
                                                   HistoryFile& history);

// Accepts all that is still deliverable, until the group has reached the end of each partition.
// Where it has not when nothing has moved for `settle`, that is a finding.
Result<Findings> DrainQueue(client::Cluster& cluster, const QueueRun& run,
                            client::Milliseconds settle, HistoryFile& history);

// Adds the letters to their records; one that names none of the run is a finding.
Status ReadDeadLetters(client::Cluster& cluster, client::Milliseconds settle, QueueHistory& history,
                       Findings& findings);

}  // namespace kronika::verify
