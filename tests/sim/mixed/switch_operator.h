// SwitchOperator begins planned switches at any broker, and takes each back (safety rule M11). The
// other clients' checks then show that transactions which had to wait are whole, and go on.
//
// One thread. The simulator has no listeners to close, and no second cluster to promote.
#pragma once

#include "metadata/image/site_switch.h"
#include "tests/sim/mixed/mixed_cluster.h"

namespace kronika::sim {

class SwitchOperator {
 public:
  explicit SwitchOperator(MixedCluster& mixed) : mixed_(mixed) {}

  void Start();
  // Runs the cluster until the last switch is taken back.
  void Finish();

 private:
  bool HasOpenTransactions() const;

  MixedCluster& mixed_;
  ClientWorld& world_ = mixed_.load.world();
  metadata::SwitchPhase wanted_ = metadata::SwitchPhase::kNone;
  bool finishing_ = false;
  bool stopped_ = false;
};

}  // namespace kronika::sim
