// A *cut* is where a copy ends: the end of each log, and the groups' offsets.
//
// Blocking, through a Cluster that the caller owns. The groups' offsets are read before the ends,
// so the logs hold every record that a group had read, or had written before it committed.
// 1. Kronika pauses commits meanwhile. A transaction then has all its commit markers and offsets
//    within the cut, or none (decision 0099).
// 2. Other clusters cannot. Their ends are read once more beforehand: a transaction with a commit
//    marker below these earlier ends has all its records within the cut. Later ones are doubtful.
#pragma once

#include "services/backup/survey.h"

namespace kronika::backup {

// Sets the starts and ends of the survey's logs, its groups' offsets, and its `cut`. Topics that
// were deleted leave the survey, unless `scope` names them. Partitions that were added join it.
Status TakeCut(client::Cluster& cluster, const SurveyScope& scope, Survey& survey,
               Watcher& watcher);

}  // namespace kronika::backup
