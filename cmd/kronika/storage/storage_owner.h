// `kronika storage status` and `kronika storage claim`.
//
// Main thread.
#pragma once

#include "cmd/cli/command.h"

namespace kronika::cmd {

CommandList StorageOwnerCommands();

}  // namespace kronika::cmd
