// See evening.h.
#include "broker/disks/evening.h"

#include <algorithm>
#include <utility>

namespace kronika::broker {
namespace {

double FillOf(const DirFill& dir) {
  return 1 - static_cast<double>(dir.usable_bytes) / static_cast<double>(dir.total_bytes);
}

}  // namespace

std::vector<Evening> PlanEvening(std::vector<DirFill> dirs) {
  std::erase_if(dirs, [](const DirFill& dir) { return dir.total_bytes == 0; });
  std::ranges::sort(dirs, {},
                    [](const DirFill& each) { return std::pair(FillOf(each), each.dir); });
  const auto to = std::ranges::find_if(
      dirs, [](const DirFill& dir) { return !dir.is_cordoned && dir.usable_bytes > 0; });
  std::vector<Evening> out;
  if (to == dirs.end()) return out;
  for (auto from = dirs.end() - 1; from != to; --from) {
    if (!from->has_replicas || from->file_system == to->file_system) continue;
    const double gap = FillOf(*from) - FillOf(*to);
    const double to_be_equal = gap / (1 / static_cast<double>(from->total_bytes) +
                                      1 / static_cast<double>(to->total_bytes));
    if (from->usable_bytes == 0) {
      out.push_back({from->dir, to->dir, to->usable_bytes / 2, true});
    } else if (gap > kFillGapMax) {
      out.push_back({from->dir, to->dir, static_cast<std::uint64_t>(to_be_equal)});
    }
  }
  return out;
}

void SortLargestFirst(std::vector<SizedReplica>& replicas) {
  std::ranges::sort(replicas, [](const SizedReplica& a, const SizedReplica& b) {
    return a.bytes != b.bytes ? a.bytes > b.bytes : a.group < b.group;
  });
}

std::vector<GroupId> ChooseReplicas(std::vector<SizedReplica> candidates, const Evening& plan) {
  SortLargestFirst(candidates);
  std::vector<GroupId> out;
  std::uint64_t left = plan.bytes;
  for (const SizedReplica& replica : candidates) {
    if (replica.bytes > left || (replica.bytes == 0 && !plan.is_urgent)) continue;
    left -= replica.bytes;
    out.push_back(replica.group);
  }
  return out;
}

}  // namespace kronika::broker
