// `kronika storage check`: tries on one object all that a broker asks of its bucket.
// With the node file of a formatted broker it also checks that the prefix is the cluster's.
//
// Main thread. It touches only a new key below check/, and deletes that also after a failure.
#pragma once

#include "cmd/cli/command.h"

namespace kronika::cmd {

CommandList StorageCheckCommands();

}  // namespace kronika::cmd
