// Bits that flip in segments, and what scrubbers and checks say of replicas. No fault here makes
// two replicas differ, and only FlipBit damages one: any other finding is a violation.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <string>

#include "tests/sim/cluster/cluster_leaving.h"
#include "tests/sim/cluster/sim_cluster.h"

namespace kronika::sim {

class Corruption {
 public:
  Corruption(SimCluster& cluster, const Decommission& decommission)
      : cluster_(cluster), decommission_(decommission) {}

  // And waits for the repair. False: nothing was flipped.
  bool FlipBit(SimBroker& victim);
  void CheckScrubber(SimBroker& broker);

 private:
  void AwaitRepair(SimBroker& victim);

  SimCluster& cluster_;
  const Decommission& decommission_;
  std::map<BrokerId, std::uint64_t> flipped_;  // with their new copies by the time it was repaired
};

// What `kronika cluster check` finds, repairs aside, a line each.
std::string RunCheck(SimCluster& cluster, Duration patience = std::chrono::seconds(60));

}  // namespace kronika::sim
