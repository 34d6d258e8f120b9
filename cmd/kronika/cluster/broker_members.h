// The brokers of a cluster as the admin port of a live one lists them.
//
// Main thread; blocks as admin_port.h does.
#pragma once

#include <string_view>

#include "cmd/kronika/cluster/broker_target.h"

namespace kronika::cmd {

// Whether the cluster says that the target is not alive; false also if nobody tells. kCorruption.
Result<bool> IsKnownDead(const Target& target);

// For --dry-run: prints the target's state, and that it would `act`. Gives the exit code.
int PreviewChange(const Target& target, std::string_view act);

}  // namespace kronika::cmd
