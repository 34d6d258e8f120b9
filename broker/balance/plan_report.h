// What the balancer reports of a plan: the response of GET /v1/balance, and health warnings.
//
// Pure; any thread.
#pragma once

#include <string>
#include <vector>

#include "broker/api/balance.h"
#include "broker/balance/load_reports.h"
#include "metadata/balance/plan.h"

namespace kronika::broker {

api::BalancePlan ReportOf(const metadata::BalanceFacts& facts, const metadata::BalancePlan& plan,
                          const CopyProgress& progress);

struct BalanceWarning {
  metadata::ObstacleKind kind;
  std::string text;  // cause and next command
};
// The plan's blocked repairs and the moves that it has set aside; a few of each kind at most.
std::vector<BalanceWarning> WarningsOf(const metadata::BalanceFacts& facts,
                                       const metadata::BalancePlan& plan);

}  // namespace kronika::broker
