// How much memory this process may use; the default budget follows from it.
//
// Main thread; reads files.
#pragma once

#include <cstdint>
#include <functional>
#include <string>

namespace kronika::cmd {

// In bytes: the machine's memory, and no more than the limit of its container or systemd unit.
std::uint64_t UsableMemory();
// The lowest limit of the process's control group and its ancestors, in version 1 or 2; UINT64_MAX
// without one. `read` gives the text of a file, empty if there is none.
std::uint64_t ControlGroupMemory(const std::function<std::string(const std::string&)>& read);

}  // namespace kronika::cmd
