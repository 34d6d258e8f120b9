// `kronika start --bootstrap`: carries out the steps of metadata::Bootstrap on the data directory
// and the inter-broker port, and releases both before the broker starts.
//
// Main thread; blocks for as long as a voter is missing.
#pragma once

#include "base/log.h"
#include "cmd/cli/command.h"
#include "config/options.h"

namespace kronika::cmd {

// On success the data directory is formatted, now or earlier. kShutdown: SIGTERM or SIGINT came
// first; kInvalidArgument: the configuration; kAlreadyExists: the directory holds other data.
Status BootstrapDataDirectory(const Arguments& arguments, const config::Options& options, Log& log);

}  // namespace kronika::cmd
