// See cores.h.
#include "cmd/daemon/process/cores.h"

#include <sched.h>

#include <algorithm>
#include <thread>

#include "base/text/parse_number.h"

namespace kronika::cmd {

std::uint32_t UsableCores() {
  cpu_set_t allowed{};
  const bool known = ::sched_getaffinity(0, sizeof allowed, &allowed) == 0;
  const std::uint32_t cores = known ? CPU_COUNT(&allowed) : std::thread::hardware_concurrency();
  return ControlGroupCores(cores, ReadControlFile);
}

std::uint32_t ControlGroupCores(std::uint32_t cores, const ControlFileReader& read) {
  for (const auto& [directory, is_unified] : ListControlGroups(read, "cpu")) {
    std::string text = read(directory + (is_unified ? "/cpu.max" : "/cpu.cfs_quota_us"));
    if (!is_unified) {
      std::ranges::replace(text, '\n', ' ');
      text += read(directory + "/cpu.cfs_period_us");
    }
    cores = CoresWithin(cores, text);
  }
  return cores;
}

std::uint32_t CoresWithin(std::uint32_t cores, std::string_view cpu_max) {
  const std::string_view line = cpu_max.substr(0, cpu_max.find('\n'));
  const std::size_t blank = line.find(' ');
  const auto quota = ParseWhole<std::uint64_t>(line.substr(0, blank));
  const auto period = ParseWhole<std::uint64_t>(line.substr(blank + 1));
  if (blank == std::string_view::npos || !quota || period.value_or(0) == 0) return cores;
  return static_cast<std::uint32_t>(std::min<std::uint64_t>(*quota / period.value_or(1), cores));
}

std::uint32_t WorkersFor(std::uint32_t cores) {
  constexpr std::uint32_t kWorkersMax = 8;  // one loop keeps no more busy
  return std::clamp(cores / 2, 1U, kWorkersMax);
}

}  // namespace kronika::cmd
