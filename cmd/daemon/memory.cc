// See memory.h.
#include "cmd/daemon/memory.h"

#include <unistd.h>

#include <algorithm>

#include "base/text/parse_number.h"

namespace kronika::cmd {

std::uint64_t UsableMemory() {
  const auto machine = static_cast<std::uint64_t>(::sysconf(_SC_PHYS_PAGES)) *
                       static_cast<std::uint64_t>(::sysconf(_SC_PAGESIZE));
  return std::min(machine, ControlGroupMemory(ReadControlFile));
}

std::uint64_t ControlGroupMemory(const ControlFileReader& read) {
  std::uint64_t out = UINT64_MAX;
  for (const auto& [directory, is_unified] : ListControlGroups(read)) {
    const std::string text =
        read(directory + (is_unified ? "/memory.max" : "/memory.limit_in_bytes"));
    out = std::min(out, ParseWhole<std::uint64_t>(text.substr(0, text.find('\n'))).value_or(out));
  }
  return out;
}

}  // namespace kronika::cmd
