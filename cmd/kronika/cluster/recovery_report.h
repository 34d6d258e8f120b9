// A recovery's plan and outcome, as people and programs read them. Main thread.
#pragma once

#include <string>
#include <vector>

#include "broker/recovery/plan.h"
#include "cmd/cli/terminal/output.h"

namespace kronika::cmd {

// "1,2".
std::string IdList(const std::vector<BrokerId>& brokers);
// "ID:PATH", as --abandon-dir takes it.
std::string NameOfOfflineDir(const broker::OfflineDirectory& dir);

// On the standard output. `unreached`: a line for each admin port that did not answer.
void PrintPlan(Format format, const broker::RecoveryPlan& plan,
               const std::vector<std::string>& unreached);
// What was done, and what the operator does next.
std::string OutcomeOf(const broker::RecoveryPlan& plan);

}  // namespace kronika::cmd
