// See memory.h.
#include "cmd/daemon/memory.h"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <sstream>

#include "base/disk/read_file.h"
#include "base/text/parse_number.h"

namespace kronika::cmd {

std::uint64_t UsableMemory() {
  const auto machine = static_cast<std::uint64_t>(::sysconf(_SC_PHYS_PAGES)) *
                       static_cast<std::uint64_t>(::sysconf(_SC_PAGESIZE));
  const auto read = [](const std::string& path) { return ReadFileBytes(path).value_or(""); };
  return std::min(machine, ControlGroupMemory(read));
}

// A container may see its own group at the root, whatever path /proc names.
std::uint64_t ControlGroupMemory(const std::function<std::string(const std::string&)>& read) {
  std::uint64_t out = UINT64_MAX;
  std::istringstream lines(read("/proc/self/cgroup"));
  for (std::string line; std::getline(lines, line);) {
    const bool is_unified = line.starts_with("0::/");
    if (!is_unified && !line.contains(":memory:/")) continue;
    for (std::string group = line.substr(line.find('/'));; group.resize(group.rfind('/'))) {
      const std::string text =
          read(is_unified ? fmt::format("/sys/fs/cgroup{}/memory.max", group)
                          : fmt::format("/sys/fs/cgroup/memory{}/memory.limit_in_bytes", group));
      out = std::min(out, ParseWhole<std::uint64_t>(text.substr(0, text.find('\n'))).value_or(out));
      if (group.empty()) break;
    }
  }
  return out;
}

}  // namespace kronika::cmd
