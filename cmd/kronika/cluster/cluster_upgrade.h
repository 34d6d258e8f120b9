// `kronika cluster upgrade`; see cluster_upgrade.cc. Main thread.
#pragma once

#include "cmd/cli/client_arguments.h"

namespace kronika::cmd {

int UpgradeCluster(const Arguments& arguments, client::Cluster& cluster, Format format);

}  // namespace kronika::cmd
