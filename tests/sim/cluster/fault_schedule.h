// FaultSchedule: which fault comes next, and whom it hits, by the seed. One thread.
#pragma once

#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "tests/sim/cluster/cluster_damage.h"
#include "tests/sim/cluster/cluster_faults.h"
#include "tests/sim/cluster/cluster_leaving.h"

namespace kronika::sim {

class FaultSchedule {
 public:
  FaultSchedule(SimCluster& cluster, Drainer& drainer, Corruption& corruption);

  void InjectNext();
  const Fault& Find(std::string_view name) const;
  // Everything that a full run has to count above 0.
  std::set<std::string> RequiredCounts() const;

 private:
  SimCluster& cluster_;
  const std::vector<Fault> faults_;
  const std::vector<Fault> aimed_faults_;  // at transactions, or at share groups
  const Fault* first_fault_ = nullptr;     // if it is not drawn, and has not happened yet
};

}  // namespace kronika::sim
