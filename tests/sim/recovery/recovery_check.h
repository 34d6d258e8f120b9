// The end of a round: every replica is level, and has what was promised.
#pragma once

#include "tests/sim/recovery/recovery_cluster.h"

namespace kronika::sim {

// All are ready and level, on one image, and none lacks a replica.
bool Well(const SimBrokers& members);

void CheckRecovered(RecoveryCluster& cluster);

}  // namespace kronika::sim
