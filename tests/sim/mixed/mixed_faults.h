// The faults that only `kronika-sim mixed` has. Each chooses its victim, runs the cluster for a
// while, and returns whether it really happened. One thread.
#pragma once

#include "tests/sim/mixed/mixed_cluster.h"

namespace kronika::sim {

// host_faults.cc
// One broker gets no entries of the metadata until SimCluster::HealFaults, while configs change.
bool LagMetadata(MixedCluster& mixed);
// A leader's syncs are slow until it has handed over, and health shows it.
bool KeepDiskSlow(MixedCluster& mixed);
// A leader's syncs do not end for 22 s. Others lead, and it is not ready.
bool HangDisk(MixedCluster& mixed);
bool StartWithWrongClock(MixedCluster& mixed);
// A broker must refuse journals that are missing or two starts old, and rejoin with its own.
bool StartWithWrongJournal(MixedCluster& mixed);

// disk_faults.cc
// A sync of the journal, a segment, a directory or the store fails with ENOSPC. The broker ends.
bool FailSyncForLackOfRoom(MixedCluster& mixed);
// Segments or the store lack inodes, quota or descriptors. The broker goes on serving.
bool RefuseDiskCalls(MixedCluster& mixed);
// Only the store hangs, or only the segments. The broker hands over, and resumes afterwards.
bool HangPartOfDisk(MixedCluster& mixed);
// The store reports a batch as durable that is not. The next start has to notice.
bool LoseBatchOfStore(MixedCluster& mixed);

// bucket_faults.cc
// A leader cannot reach the store until SimCluster::HealFaults. It has to hand over.
bool CutBrokerFromBucket(MixedCluster& mixed);
// The records have to stay on the disks until they are uploaded again (safety rule S7).
bool LoseObjectOfLocalRecords(MixedCluster& mixed);
// A reader waits there. Health has to name the partition until the object is put back.
bool LoseOnlyCopy(MixedCluster& mixed);
// The queue's oldest records are only in the store. New ones have to be delivered (S6).
bool StopStoreUnderQueue(MixedCluster& mixed);

}  // namespace kronika::sim
