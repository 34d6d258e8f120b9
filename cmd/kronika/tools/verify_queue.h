// `kronika verify queue`: its run, and the check of its history.
//
// Main thread; producers and workers have their own (client::Crew).
#pragma once

#include <string>
#include <vector>

#include "cmd/kronika/tools/verify_transactions.h"

namespace kronika::cmd {

std::vector<Option> QueueOptionList();
// Writes the history; gives the exit code.
int RunQueue(const Arguments& arguments, const ClientSetup& setup);
// First accepts what the group has left, and adds that to the history.
Result<Verdict> CheckQueueHistory(client::Cluster& cluster, const std::string& path,
                                  const verify::ScanOptions& options);

}  // namespace kronika::cmd
