// The line formats in which releases up to 0.4.0 serve reports, and send them to each other. They
// remain the default response of their routes, and are frozen: a new report or member has only
// JSON. tests/clients/admin_api/released has samples.
//
// Pure; any thread. FromText() is for what an earlier release has sent. It fails with kCorruption
// and a text that continues "the response ", so that an empty, cut or foreign text is never taken
// for good news.
#pragma once

#include <string>
#include <string_view>

#include "base/result.h"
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

Status FromText(std::string_view text, Accepted& out);
Status FromText(std::string_view text, Addition& out);
Status FromText(std::string_view text, BalancePlan& out);
Status FromText(std::string_view text, Brokers& out);
Status FromText(std::string_view text, ClaimLosses& out);
Status FromText(std::string_view text, Founding& out);
Status FromText(std::string_view text, Readiness& out);
Status FromText(std::string_view text, Replacement& out);
Status FromText(std::string_view text, ReplicaCheck& out);
Status FromText(std::string_view text, StateSummary& out);
Status FromText(std::string_view text, StopVerdict& out);
Status FromText(std::string_view text, Storage& out);

// One broker's part of Storage, as it is sent to the broker that collects them.
std::string ToPeerText(const BrokerStorage& report);
Result<BrokerStorage> FromPeerText(BrokerId broker, std::string_view text);

template <class T>
concept HasReleasedText = requires(const T& report) { api::ToText(report); };

}  // namespace kronika::broker::api
