// The options of `kronika start --bootstrap`, and the plan that they make with the node file.
//
// Main thread; blocks.
#pragma once

#include <vector>

#include "cmd/cli/command.h"
#include "config/options.h"
#include "metadata/identity/bootstrap.h"

namespace kronika::cmd {

// --bootstrap, and the options that require it.
std::vector<Option> BootstrapOptions();

// kInvalidArgument: an option, a line of the users' file, or voters that cannot work.
Result<metadata::BootstrapPlan> ReadBootstrapPlan(const Arguments& arguments,
                                                  const config::Options& options);

}  // namespace kronika::cmd
