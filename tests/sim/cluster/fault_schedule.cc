#include "tests/sim/cluster/fault_schedule.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "tests/sim/queues/queue_load.h"

namespace kronika::sim {
namespace {

// A seed draws a place in this list: another order is another run.
std::vector<Fault> ClusterFaults(Drainer& drainer, Corruption& corruption) {
  return {
      {"kill", KillOne},
      {"kill during start-up", KillDuringStart},
      {"another address", ComeBackElsewhere},
      {"power loss of one", PowerLossOfOne},
      {"power loss of two", PowerLossOfTwo},
      {"power loss of all", PowerLossOfAll},
      {"power loss behind slow disks", PowerLossBehindSlowDisks},
      {"long absence", LongAbsence},
      {"crash in a checkpoint", CrashInCheckpoint},
      {"power loss behind a slow store", PowerLossBehindSlowStore},
      {"crash in an install", CrashInInstall},
      {"pause", PauseOne},
      {"one-way cut", CutOneWay},
      {"isolation", IsolateOne},
      {"loss", LoseFrames},
      {"bytes altered", AlterFrames},
      {"slow links", SlowLinks},
      {"clients cut off", CutClients},
      {"connections broken", BreakConnections},
      {"failed sync", FailSync},
      {"failed segment write", FailSegmentWrite},
      {"slow disk", SlowDisk},
      {"clock jump", JumpClock},
      {"repeated frames", RepeatFrames},
      {"lane overtaken", DelayLane},
      {"reset and cut off", ResetAndCutOff},
      {"power loss with one behind", LosePowerWithOneBehind},
      {"overwritten in flight", OverwriteInFlight},
      {"deposed leader asked", AskTheDeposed},
      {"leads again", LeadAgain},
      {"stop", StopOne},
      {"stop of a sound cluster's broker", StopWhileSound},
      {"disk short of room", ShortenDisk},
      {"disk of a sound cluster's broker short of room",
       [&](SimCluster& cluster, SimBroker& victim) {
         return ShortenDiskWhileSound(cluster, victim, drainer.drained());
       }},
      {"log start moved over full disks", TrimOverFullDisks},
      {"drained", [&](SimCluster&, SimBroker& victim) { return drainer.Drain(victim); }},
      {"drained in a sound cluster",
       [&](SimCluster&, SimBroker& victim) { return drainer.DrainWhileSound(victim); }},
      {"restored copy", RestoreCopy},
      {"flipped bit", [&](SimCluster&, SimBroker& victim) { return corruption.FlipBit(victim); }}};
}

// Those that meet a replica's local start come four times as often.
std::vector<Fault> WeighForTiering(const std::vector<Fault>& faults) {
  const std::set<std::string> frequent = {"long absence", "crash in an install",
                                          "disk short of room", "flipped bit"};
  std::vector<Fault> out;
  for (const Fault& fault : faults)
    out.insert(out.end(), frequent.contains(fault.name) ? 4 : 1, fault);
  return out;
}

// Those of shards come last, so that a seed without shards draws from the same list as ever.
std::vector<Fault> FaultsOf(const Scenario& scenario, Drainer& drainer, Corruption& corruption) {
  std::vector<Fault> out = ClusterFaults(drainer, corruption);
  if (scenario.tiers) out = WeighForTiering(out);
  for (Fault& fault : ShardFaults(scenario)) out.push_back(std::move(fault));
  return out;
}

}  // namespace

FaultSchedule::FaultSchedule(SimCluster& cluster, Drainer& drainer, Corruption& corruption)
    : cluster_(cluster),
      faults_(FaultsOf(cluster.scenario(), drainer, corruption)),
      aimed_faults_(cluster.queues() ? QueueFaults() : TransactionFaults()) {
  const Scenario& scenario = cluster.scenario();
  if (scenario.workload == Workload::kPlain || scenario.tiers) return;
  // The classes take turns, shifted each time round so that each meets every kind of cluster.
  const std::size_t classes = aimed_faults_.size();
  first_fault_ = &aimed_faults_[(scenario.seed + scenario.seed / classes) % classes];
}

void FaultSchedule::InjectNext() {
  SimBroker& victim = cluster_.AnyBroker();
  const bool aimed = cluster_.load().transactions() && cluster_.rng().Chance(0.1);
  const auto& faults = aimed ? aimed_faults_ : faults_;
  const Fault& chosen = first_fault_ ? *std::exchange(first_fault_, nullptr)
                                     : faults[cluster_.rng().Below(faults.size())];
  cluster_.log().Info("next fault: {}, broker {}", chosen.name, victim.id().value);
  if (chosen.inject(cluster_, victim)) cluster_.Count(chosen.name);
}

const Fault& FaultSchedule::Find(std::string_view name) const {
  const auto found = std::ranges::find(faults_, name, &Fault::name);
  KRONIKA_CHECK(found != faults_.end());
  return *found;
}

std::set<std::string> FaultSchedule::RequiredCounts() const {
  std::set<std::string> out;
  if (cluster_.load().transactions()) {
    const auto names =
        cluster_.queues() ? QueueLoad::RequiredCounts() : TransactionLoad::RequiredCounts();
    out.insert(names.begin(), names.end());
    for (const Fault& fault : aimed_faults_) out.insert(fault.name);
    return out;
  }
  out = {"power loss with unsynced batches",
         "crash before a checkpoint's mark",
         "crash before a checkpoint's record",
         "crash behind a checkpoint",
         "crash while an install is staged",
         "crash behind an install",
         "frames altered",
         "slow disk of a leader",
         "slow disk of a follower",
         "disk lost",
         "broker replaced",
         "kill during a replacement",
         "topics created again",
         "topics undeleted",
         "tiny journals",
         "new broker refused",
         "broker added",
         "two joined",
         "copy of a running broker refused",
         "copy of a stopped broker refused",
         "frames repeated",
         "files recycled",
         "leaderships handed over by a stop",
         "leaders returned",
         "installs",
         "partial installs",
         "segments expired",
         "partitions added",
         "decommission begun",
         "decommission taken back",
         "broker decommissioned",
         "moves begun",
         "moves taken back",
         "targets changed on the way",
         "groups fallen asleep"};
  if (HasShards(cluster_.scenario().seed))
    out.insert(
        {"shard counts changed", "shards reported silent", "leaders replaced during a pause"});
  if (cluster_.scenario().balances)
    out = {"moves for repair", "moves for replicas", "moves for leaders", "moves for surplus"};
  for (const Fault& fault : faults_) out.insert(fault.name);
  return out;
}

}  // namespace kronika::sim
