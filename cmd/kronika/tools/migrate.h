// `kronika migrate check`: its options and output. services/backup/migration does the work.
//
// Main thread.
#pragma once

#include "cmd/cli/command.h"

namespace kronika::cmd {

CommandList MigrateCommands();

}  // namespace kronika::cmd
