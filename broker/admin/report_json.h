// The JSON forms of GET /v1/balance and GET /v1/storage. They are made from the reports' lines,
// because brokers of every release send each other those.
//
// Pure; any thread. Unknown lines are ignored, and an unknown or missing value is null.
#pragma once

#include <string>

namespace kronika::broker::admin {

std::string BalanceJson(const std::string& report);
std::string StorageJson(const std::string& report);

}  // namespace kronika::broker::admin
