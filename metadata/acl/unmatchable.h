// Finds ACLs and quotas that Kafka's protocol accepts although they can match no request, such as
// one for the topic "shop.*" or the principal "Group:*". The commands and the console refuse to
// create them, and the cluster's health names such a DENY.
//
// Pure functions; any thread. Errors are kInvalidArgument, with the cause and the right spelling.
#pragma once

#include <set>
#include <string_view>

#include "base/result.h"
#include "metadata/acl/acl.h"

namespace kronika::metadata {

// Those that Kafka's tool accepts for `type`.
std::set<Operation> OperationsOf(ResourceType type);

// Also for a membership.
Status CheckCanMatch(const Acl& acl);
// One name of a quota's entity. `type` is "user", "client-id" or "ip".
Status CheckQuotaName(std::string_view type, std::string_view name);

// Without "Group:".
Status CheckUserGroupName(std::string_view name);
// For any name that a person types or pastes. `what` is its kind, such as "subject".
Status CheckNoOuterBlanks(std::string_view what, std::string_view name);

}  // namespace kronika::metadata
