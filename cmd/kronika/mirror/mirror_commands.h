// `kronika mirror`: its commands and their options.
#pragma once

#include "cmd/cli/command.h"

namespace kronika::cmd {

CommandList MirrorCommands();

}  // namespace kronika::cmd
