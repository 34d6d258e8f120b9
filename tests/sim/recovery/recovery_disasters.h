// The ways in which a simulated cluster loses its majorities.
#pragma once

#include "tests/sim/recovery/recovery_cluster.h"

namespace kronika::sim {

// One of them, by the seed. The network is whole afterwards.
void CauseDisaster(RecoveryCluster& cluster);

// One of them; recovery_histories.cc has its steps.
void AdmitCopy(RecoveryCluster& cluster);

}  // namespace kronika::sim
