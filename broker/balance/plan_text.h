// A plan as the lines of GET /v1/balance, which docs/balance.md describes. Pure; any thread.
#pragma once

#include <string>

#include "broker/balance/load_reports.h"
#include "metadata/balance/plan.h"

namespace kronika::broker {

std::string PlanText(const metadata::BalanceFacts& facts, const metadata::BalancePlan& plan,
                     const CopyProgress& progress);

}  // namespace kronika::broker
