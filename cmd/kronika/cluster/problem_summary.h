// The partitions' problems in a few lines, for people whose cluster has too many for a table.
//
// Pure. Partitions form a group if they cannot be written for the same reason, or can be written,
// and their replicas have the same kinds of faults, on whichever brokers.
#pragma once

#include <string>
#include <vector>

#include "services/health/health.h"

namespace kronika::cmd {

// Two lines for each group: its problem and brokers, then its most affected topics. Groups that
// cannot be written come first, and then the larger ones. At most ten are shown.
std::string SummarizeProblems(const std::vector<health::PartitionProblem>& problems);

}  // namespace kronika::cmd
