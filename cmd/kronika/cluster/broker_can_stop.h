// `kronika broker can-stop`: asks any live broker's admin port whether a broker can stop now.
// Main thread.
#pragma once

#include "cmd/cli/command.h"

namespace kronika::cmd {

CommandList CanStopCommands();

}  // namespace kronika::cmd
