// How many workers a broker has by default: that follows the cores which it may use.
//
// Main thread, before the broker starts; reads files.
#pragma once

#include <cstdint>
#include <string_view>
#include "cmd/daemon/process/control_groups.h"

namespace kronika::cmd {

// Of this process: those of its affinity, and no more than its container's or unit's quota.
std::uint32_t UsableCores();
// No more than the lowest quota of the process's control group and its ancestors.
std::uint32_t ControlGroupCores(std::uint32_t cores, const ControlFileReader& read);
// `cpu_max` is the text of a control group's file of that name: "QUOTA PERIOD" or "max PERIOD".
std::uint32_t CoresWithin(std::uint32_t cores, std::string_view cpu_max);
// The other half of the cores is for the kernel's network and the threads that write segments.
std::uint32_t WorkersFor(std::uint32_t cores);

}  // namespace kronika::cmd
