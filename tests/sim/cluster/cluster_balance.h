// The balancer at work while everything else goes wrong. The mover's pins are released again and
// again, and brokers stay away until they are replaced.
//
// 1. The balancer takes no replica from a broker that is away (safety rule A20).
// 2. In a healed cluster its moves end, with even numbers of replicas and no learner left.
#pragma once

#include <set>
#include <utility>

#include "tests/sim/cluster/sim_cluster.h"

namespace kronika::sim {

// Does nothing unless the scenario balances.
class Balancing {
 public:
  explicit Balancing(SimCluster& cluster) : cluster_(cluster) {}

  // One step of it, whatever else is wrong.
  void Pursue();
  // In a healed cluster whose load has finished.
  void Finish();

 private:
  // Null: no broker runs.
  metadata::ImagePtr Newest() const;
  // Whether the controller has taken all of it.
  bool ReleasePins();
  void OutlastAbsence(SimBroker& victim);
  // Runs the cluster, and counts the moves that it sees. Whether there was one.
  bool Watch(Duration duration);
  void CheckEven();

  SimCluster& cluster_;
  std::set<std::pair<GroupId, std::uint64_t>> wishes_seen_;
};

}  // namespace kronika::sim
