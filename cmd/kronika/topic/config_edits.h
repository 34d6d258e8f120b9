// What a user wants a topic's or a broker's configs to become: pairs, and names that go back to
// their defaults.
//
// Main thread.
#pragma once

#include <optional>
#include <string_view>
#include <vector>

#include "client/admin/configs.h"
#include "cmd/cli/command.h"

namespace kronika::cmd {

// `pairs`: the option with KEY=VALUE; --reset has the names. kInvalidArgument: none, or one twice.
Result<std::vector<client::ConfigEdit>> ReadConfigEdits(const Arguments& arguments,
                                                        std::string_view pairs);

// Makes them, or asks only, with --dry-run. The exit code, where the command ends with that.
std::optional<int> ApplyConfigEdits(client::Cluster& cluster, const Arguments& arguments,
                                    const client::ConfigOwner& owner,
                                    const std::vector<client::ConfigEdit>& edits);

}  // namespace kronika::cmd
