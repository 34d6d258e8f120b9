// `kronika cluster upgrade`; see cluster_upgrade.cc. Main thread.
#pragma once

#include "cmd/cli/command.h"

namespace kronika::cmd {

int UpgradeCluster(const Arguments& arguments);

}  // namespace kronika::cmd
