// Evening out a broker's disks: from which data directory to which other one replicas should move,
// and how many bytes.
//
// Pure. A directory that is low comes first, and is emptied as far as the other one has room.
// Otherwise the fullest disk gives to the emptiest, if they differ by more than kFillGapMax, and no
// more than makes them equally full. So no replica is moved back and forth.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "base/ids.h"
#include "broker/model/data_dir.h"

namespace kronika::broker {

inline constexpr double kFillGapMax = 0.1;

struct DirFill {
  DataDirId dir = kFirstDataDir;
  DataDirId file_system = kFirstDataDir;
  std::uint64_t total_bytes = 0;
  std::uint64_t usable_bytes = 0;  // 0: it is low
  bool has_replicas = false;
  bool is_cordoned = false;
};

struct Evening {
  DataDirId from = kFirstDataDir;
  DataDirId to = kFirstDataDir;
  std::uint64_t bytes = 0;
  bool is_urgent = false;  // `from` is low, so even an empty replica is worth moving
  bool operator==(const Evening&) const = default;
};

// One for each directory that should give, the most urgent first. `dirs` are the online ones.
std::vector<Evening> PlanEvening(std::vector<DirFill> dirs);

struct SizedReplica {
  GroupId group;
  std::uint64_t bytes = 0;
};
void SortLargestFirst(std::vector<SizedReplica>& replicas);
// The largest ones that fit into the plan together.
std::vector<GroupId> ChooseReplicas(std::vector<SizedReplica> candidates, const Evening& plan);

}  // namespace kronika::broker
