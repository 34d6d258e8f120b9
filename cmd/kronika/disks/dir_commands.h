// The `kronika broker` commands for data directories. They use only Kafka's protocol.
//
// Main thread.
#pragma once

#include <cstdint>

#include "client/net/cluster.h"
#include "cmd/cli/command.h"

namespace kronika::cmd {

CommandList DirListCommands();
CommandList EmptyDirCommands();

// Makes `cluster` learn its brokers. kNotFound: `broker` is not among those that are online.
Status RequireOnlineBroker(client::Cluster& cluster, std::int32_t broker);

}  // namespace kronika::cmd
