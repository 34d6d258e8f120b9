// --watch: a command that shows state does so again every second, until the process is ended.
//
// Main thread, before anything is printed. `show` prints its own errors and gives an exit code;
// while watching, only wrong usage ends the command.
#pragma once

#include <functional>

#include "cmd/cli/client_arguments.h"

namespace kronika::cmd {

inline constexpr Option kWatchOption{
    .name = "--watch",
    .short_name = "-w",
    .help = "Refresh every second; with --format json, print one line per refresh"};

int OnceOrWatch(const Arguments& arguments, Format format, const std::function<int()>& show);

// The same for a command with the client options. Each round connects anew, since an open
// connection says nothing of a broker's life, and may ask every broker that was ever named.
int WatchCluster(const Arguments& arguments, ClusterCommand show);

// `kShow` as a Command's `run`.
template <ClusterCommand kShow>
int Watched(const Arguments& arguments) {
  return WatchCluster(arguments, kShow);
}

}  // namespace kronika::cmd
