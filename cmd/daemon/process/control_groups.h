// The control groups (cgroups) whose limits apply to this process: its own and all its ancestors.
#pragma once

#include <functional>
#include <sstream>
#include <string>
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
  bool is_unified = false;  // version 2; otherwise it belongs to version 1's memory controller
};

// The root is included, because a container may see its own group there whatever path /proc names.
inline std::vector<ControlGroup> ListControlGroups(const ControlFileReader& read) {
  std::vector<ControlGroup> out;
  std::istringstream lines(read("/proc/self/cgroup"));
  for (std::string line; std::getline(lines, line);) {
    const bool is_unified = line.starts_with("0::/");
    if (!is_unified && !line.contains(":memory:/")) continue;
    const std::string root = is_unified ? "/sys/fs/cgroup" : "/sys/fs/cgroup/memory";
    for (std::string group = line.substr(line.find('/'));; group.resize(group.rfind('/'))) {
      out.push_back({root + group, is_unified});
      if (group.empty()) break;
    }
  }
  return out;
}

}  // namespace kronika::cmd
