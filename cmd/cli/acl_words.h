// What `kronika acl` and kafka-acls.sh share: names of operations, and which go with what. Pure.
#pragma once

#include <optional>
#include <set>
#include <string_view>

#include "cmd/cli/command.h"
#include "metadata/acl/unmatchable.h"

namespace kronika::cmd {

using Operations = std::set<metadata::Operation>;

// "DescribeConfigs", "describe-configs" or "DESCRIBE_CONFIGS".
std::optional<metadata::Operation> ParseOperation(std::string_view text);
// What --producer and --consumer stand for.
Operations OperationsOfRoles(const Arguments& arguments, metadata::ResourceType type);

}  // namespace kronika::cmd
