// `kronika storage status` and `kronika storage claim`.
//
// Main thread. The lines of the admin port are in docs/operate/bucket-owner.md.
#pragma once

#include "cmd/cli/command.h"

namespace kronika::cmd {

CommandList StorageOwnerCommands();

}  // namespace kronika::cmd
