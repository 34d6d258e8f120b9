// Asking before a command locks out its own caller. Main thread.
#pragma once

#include <optional>
#include <string>

#include "base/result.h"
#include "cmd/cli/command.h"

namespace kronika::cmd {

inline constexpr Option kForceLockoutOption{
    .name = "--force", .help = "Do not prompt before a change that would lock you out"};

// Prints `warning`, if there is one. At a terminal it then asks whether to go on, unless there is
// --force or --dry-run. kInvalidArgument: the answer is not yes.
Status ConfirmLockout(const Arguments& arguments, const std::optional<std::string>& warning);

}  // namespace kronika::cmd
