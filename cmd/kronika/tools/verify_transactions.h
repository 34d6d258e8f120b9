// `kronika verify transactions`: its run, and the check of its history.
//
// Main thread; the transformers have their own (client::Crew).
#pragma once

#include <string>
#include <vector>

#include "cmd/cli/client_arguments.h"
#include "cmd/verify/replica_scan.h"

namespace kronika::cmd {

std::vector<Option> TransactionOptionList();
// Writes the history; gives the exit code.
int RunTransactions(const Arguments& arguments, const ClientSetup& setup);

struct Verdict {
  verify::Findings findings;
  std::string counts;  // what was checked, for the last line
};
Result<Verdict> CheckTransactionHistory(client::Cluster& cluster, const std::string& path,
                                        const verify::ScanOptions& options);

}  // namespace kronika::cmd
