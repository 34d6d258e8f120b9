// Fault: one way to hurt a simulated cluster. Those that keep nothing from one time to the next are
// the functions below; fault_schedule.cc names them all.
//
// One thread. A fault may run the cluster for a while; SimCluster::HealFaults undoes what it left.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "tests/sim/cluster/sim_cluster.h"

namespace kronika::sim {

struct Fault {
  const char* name;
  // Whether it really happened; its name is counted then. Some choose whom they hit themselves.
  std::function<bool(SimCluster& cluster, SimBroker& victim)> inject;
};

// cluster_faults.cc
// That of one of its shards. None, and nothing is drawn, unless it runs with further shards.
std::optional<std::string> DrawJournalFolder(SimCluster& cluster, const SimBroker& victim);
bool KillOne(SimCluster& cluster, SimBroker& victim);
bool ComeBackElsewhere(SimCluster& cluster, SimBroker& victim);
bool KillDuringStart(SimCluster& cluster, SimBroker& victim);
bool PowerLossOfOne(SimCluster& cluster, SimBroker& victim);
bool PowerLossOfTwo(SimCluster& cluster, SimBroker& victim);
bool PowerLossOfAll(SimCluster& cluster, SimBroker& victim);
bool PowerLossBehindSlowDisks(SimCluster& cluster, SimBroker& late);
bool LongAbsence(SimCluster& cluster, SimBroker& victim);
bool CrashInCheckpoint(SimCluster& cluster, SimBroker& victim);
bool PowerLossBehindSlowStore(SimCluster& cluster, SimBroker& victim);
bool CrashInInstall(SimCluster& cluster, SimBroker& victim);
bool PauseOne(SimCluster& cluster, SimBroker& victim);
bool CutOneWay(SimCluster& cluster, SimBroker& victim);
bool IsolateOne(SimCluster& cluster, SimBroker& victim);
bool LoseFrames(SimCluster& cluster, SimBroker& victim);
bool AlterFrames(SimCluster& cluster, SimBroker& victim);
bool SlowLinks(SimCluster& cluster, SimBroker& victim);
bool CutClients(SimCluster& cluster, SimBroker& victim);
bool BreakConnections(SimCluster& cluster, SimBroker& victim);
bool FailSync(SimCluster& cluster, SimBroker& victim);
bool FailSegmentWrite(SimCluster& cluster, SimBroker& victim);
bool SlowDisk(SimCluster& cluster, SimBroker& victim);
bool JumpClock(SimCluster& cluster, SimBroker& victim);
bool RepeatFrames(SimCluster& cluster, SimBroker& victim);
bool DelayLane(SimCluster& cluster, SimBroker& victim);
bool ResetAndCutOff(SimCluster& cluster, SimBroker& victim);

// cluster_schedules.cc
bool LosePowerWithOneBehind(SimCluster& cluster, SimBroker& victim);
bool OverwriteInFlight(SimCluster& cluster, SimBroker& victim);
bool AskTheDeposed(SimCluster& cluster, SimBroker& victim);
bool LeadAgain(SimCluster& cluster, SimBroker& victim);

// cluster_stops.cc
bool StopOne(SimCluster& cluster, SimBroker& victim);
bool StopWhileSound(SimCluster& cluster, SimBroker& victim);

// cluster_disks.cc
bool ShortenDisk(SimCluster& cluster, SimBroker& victim);
bool ShortenDiskWhileSound(SimCluster& cluster, SimBroker& victim, BrokerId drained);
bool TrimOverFullDisks(SimCluster& cluster, SimBroker& victim);

// cluster_copies.cc
bool RestoreCopy(SimCluster& cluster, SimBroker& victim);
bool RestoreShardJournal(SimCluster& cluster, SimBroker& victim);
// Replaces the files below `folder`, which ends with a slash, and no others. The broker is dead.
void PutFolder(const SimBroker::Directory& source, std::string_view folder, SimBroker& broker);

// shard_faults.cc
// Each does nothing unless its victim runs with further shards. Empty in a seed without shards.
std::vector<Fault> ShardFaults(const Scenario& scenario);
// Ends all faults and moves, and runs `fault` once the cluster is sound. False if that does not
// come about soon, if the victim has no further shards, or if `fault` returns false.
bool WhileSoundWithShards(SimCluster& cluster, SimBroker& victim,
                          const std::function<bool()>& fault);

// shard_topic_faults.cc
bool CreateTopicDuringShardPause(SimCluster& cluster, SimBroker& victim);
bool DeleteTopicBeforeShardCheckpoints(SimCluster& cluster, SimBroker& victim);
bool ProduceBeforeTopicExists(SimCluster& cluster, SimBroker& victim);

// transaction_schedules.cc
std::vector<Fault> TransactionFaults();

// queue_schedules.cc
std::vector<Fault> QueueFaults();

}  // namespace kronika::sim
