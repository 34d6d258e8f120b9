// The line formats that are the default response of their routes. They are frozen, because scripts
// read them: a new report or member has only JSON. tests/clients/admin_api/released has samples.
//
// Pure; any thread.
#pragma once

#include <string>

#include "broker/api/balance.h"
#include "broker/api/brokers.h"
#include "broker/api/check.h"
#include "broker/api/health.h"
#include "broker/api/storage.h"

namespace kronika::broker::api {

std::string ToText(const Accepted& report);
std::string ToText(const Addition& report);
std::string ToText(const BalancePlan& report);
std::string ToText(const Brokers& report);
std::string ToText(const ClaimLosses& report);
std::string ToText(const Founding& report);
std::string ToText(const Readiness& report);
std::string ToText(const Replacement& report);
std::string ToText(const ReplicaCheck& report);
std::string ToText(const StateSummary& report);
std::string ToText(const StopVerdict& report);
std::string ToText(const Storage& report);

template <class T>
concept HasReleasedText = requires(const T& report) { api::ToText(report); };

}  // namespace kronika::broker::api
