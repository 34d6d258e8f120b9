#include "base/planted.h"

#if KRONIKA_TEST_BUILD
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <fstream>
#include <string>

namespace kronika::planted {
namespace {
// The one mutable static of the tree: written before threads start, read afterwards, absent from a
// release.
std::string& Active() {
  static std::string name;
  return name;
}

// Every KRONIKA_PLANTED leaves its whole name, with the literal's end, in the program.
bool IsInThisProgram(const std::string& bug) {
  std::ifstream file("/proc/self/exe", std::ios::binary);
  const std::string literal = bug + '\0';
  std::string window(literal.size() + (1 << 16), '\0');
  while (file.read(window.data(), std::ssize(window)) || file.gcount() > 0) {
    const auto filled = static_cast<std::size_t>(file.gcount());
    if (::memmem(window.data(), filled, literal.data(), literal.size()) != nullptr) return true;
    file.seekg(-std::ssize(literal), std::ios::cur);  // the name may lie across two windows
  }
  return false;
}
}  // namespace

void Enable(std::string_view name) {
  const std::string bug = name.empty() ? "" : "planted:" + std::string(name);
  if (!bug.empty() && !IsInThisProgram(bug)) {
    std::fprintf(stderr, "this program has no planted bug '%s'\n", bug.c_str() + bug.find(':') + 1);
    std::_Exit(kExitNoSuchBug);
  }
  Active() = bug;
}
bool Enabled(std::string_view name) {
  return !Active().empty() && name == Active();
}

}  // namespace kronika::planted
#endif
