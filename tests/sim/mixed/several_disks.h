// The moves and faults of brokers that have further data directories. Each fault chooses its
// victim, runs the cluster for a while, and returns whether it really happened. One thread.
#pragma once

#include "tests/sim/mixed/mixed_cluster.h"

namespace kronika::sim {

// Moves random replicas between directories from now on, and cancels some of those moves. It rests
// when the cluster's mover does, so that a check finds the files where it has seen them.
void StartMovesBetweenDisks(MixedCluster& mixed);

// Moves a replica again and again. Its broker dies one disk call later each time, until a move is
// faster. No replica may be damaged or lost.
bool CrashAtEveryWriteOfMove(MixedCluster& mixed);
// All calls of a further disk fail. Its broker serves the other replicas again within 30 s, and
// these are rebuilt if the balancer would repair an absent broker by then.
bool FailFurtherDisk(MixedCluster& mixed);
// Every broker starts without its second disk. Nothing is rebuilt without a majority, and all
// records are there when the disks are back.
bool UnmountDiskEverywhere(MixedCluster& mixed);
// A further disk is nearly full. Its broker moves the replicas away, and is fit again.
bool FillFurtherDisk(MixedCluster& mixed);

}  // namespace kronika::sim
