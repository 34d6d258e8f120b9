// The control groups (cgroups) whose limits apply to this process: its own and all its ancestors.
#pragma once

#include <algorithm>
#include <functional>
#include <ranges>
#include <sstream>
#include <string>
#include <string_view>
#include <vector>

#include "base/disk/read_file.h"

namespace kronika::cmd {

// Gives the text of a file, which is empty if there is none.
using ControlFileReader = std::function<std::string(const std::string& path)>;

inline std::string ReadControlFile(const std::string& path) {
  return ReadFileBytes(path).value_or("");
}

struct ControlGroup {
  std::string directory;
  bool is_unified = false;  // version 2; otherwise it belongs to one controller of version 1
};

// The root is included, because a container may see its own group there whatever path /proc names.
inline std::vector<ControlGroup> ListControlGroups(const ControlFileReader& read,
                                                   std::string_view controller) {
  std::vector<ControlGroup> out;
  std::istringstream lines(read("/proc/self/cgroup"));
  for (std::string line; std::getline(lines, line);) {
    const bool is_unified = line.starts_with("0::/");
    // ID:CONTROLLERS:PATH, where controllers that are mounted together stand as "cpu,cpuacct".
    const std::size_t begin = line.find(':') + 1;
    const auto controllers = std::string_view(line).substr(begin, line.find(":/") - begin);
    const auto is_it = [&](const auto& name) { return std::string_view(name) == controller; };
    if (!is_unified && std::ranges::none_of(std::views::split(controllers, ','), is_it)) continue;
    std::string root = "/sys/fs/cgroup";
    if (!is_unified) root.append("/").append(controller);
    for (std::string group = line.substr(line.find('/'));; group.resize(group.rfind('/'))) {
      out.push_back({root + group, is_unified});
      if (group.empty()) break;
    }
  }
  return out;
}

}  // namespace kronika::cmd
