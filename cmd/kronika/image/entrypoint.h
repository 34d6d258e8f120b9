// `kronika entrypoint`: how the container image starts a broker; see docs/start/drop-in.md.
#pragma once

#include "cmd/cli/command.h"

namespace kronika::cmd {

CommandList EntrypointCommands();

}  // namespace kronika::cmd
