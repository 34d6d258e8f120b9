// `kronika client`: lists the connected clients, and manages telemetry subscriptions.
#pragma once

#include "cmd/cli/command.h"

namespace kronika::cmd {

CommandList ClientListCommands();
CommandList SubscriptionCommands();

}  // namespace kronika::cmd
