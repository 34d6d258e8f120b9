// `kronika entrypoint`: how the container image starts a broker (docs/reference/containers.md).
#pragma once

#include "cmd/cli/command.h"

namespace kronika::cmd {

CommandList EntrypointCommands();

}  // namespace kronika::cmd
