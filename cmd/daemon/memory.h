// How much memory this process may use; the default budget follows from it.
//
// Main thread; reads files.
#pragma once

#include <cstdint>
#include "cmd/daemon/control_groups.h"

namespace kronika::cmd {

// In bytes: the machine's memory, and no more than the limit of its container or systemd unit.
std::uint64_t UsableMemory();
// The lowest limit of the process's control group and its ancestors, in version 1 or 2; UINT64_MAX
// without one.
std::uint64_t ControlGroupMemory(const ControlFileReader& read);

}  // namespace kronika::cmd
