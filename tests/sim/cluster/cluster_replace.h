// A disk that is gone: the broker comes back with an empty directory and is given new replicas,
// while producers go on.
//
//   all level ─▶ disk lost ─▶ refused ─▶ `broker replace` through a live broker
//             ─▶ (kill -9s) ─▶ all level again
//
// No other replica is lost meanwhile: others die and return, with everything that they had.
#pragma once

#include "tests/sim/cluster/sim_cluster.h"

namespace kronika::sim {

class Replacement {
 public:
  explicit Replacement(SimCluster& cluster) : cluster_(cluster) {}

  // Of any broker, and all the steps above.
  void LoseDisk();

 private:
  bool AskToReplace(BrokerId lost, const Uuid& directory);
  void CheckImages();

  SimCluster& cluster_;
  int disks_lost_ = 0;
};

}  // namespace kronika::sim
