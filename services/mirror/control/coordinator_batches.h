// Groups many groups or transactional ids by coordinator, so that one request can ask about them.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "client/coordinator.h"

namespace kronika::mirror::control {

using KeysByCoordinator = std::map<std::int32_t, std::vector<std::string>>;

// It asks once. Keys without an answer are left out, and the caller asks for each of them through a
// client::Coordinator, which retries and reports the error.
KeysByCoordinator FindCoordinators(client::Cluster& cluster, const std::vector<std::string>& keys,
                                   client::CoordinatorOf kind);

}  // namespace kronika::mirror::control
