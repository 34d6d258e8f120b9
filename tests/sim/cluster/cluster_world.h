// ClusterWorld: three simulated brokers, clients and faults of one seed, in one thread. In some
// seeds two more join, in others a fourth leaves.
//
//   start ─▶ topic ─▶ load under faults (kill, power loss, pause, cuts, loss, failed syncs) ─▶ heal
//   ─▶ must converge ─▶ check
//
// Two runs of one seed have equal hashes over everything that was delivered.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>

#include "tests/sim/cluster/cluster_balance.h"
#include "tests/sim/cluster/cluster_check.h"
#include "tests/sim/cluster/cluster_damage.h"
#include "tests/sim/cluster/cluster_growth.h"
#include "tests/sim/cluster/cluster_leaving.h"
#include "tests/sim/cluster/cluster_replace.h"
#include "tests/sim/cluster/fault_schedule.h"
#include "tests/sim/cluster/sim_cluster.h"
#include "tests/sim/cluster/tier_faults.h"

namespace kronika::sim {

class ClusterWorld {
 public:
  ClusterWorld(const Scenario& scenario, SeedArguments::Log log);
  SeedReport Run();

  // The steps of Run() in their order, for a world that adds its own between them.
  bool Start();
  void RunRound(const std::function<void()>& inject_fault);
  // Afterwards the cluster has its final brokers, and the clients are still at work.
  void EndFaults();
  void SettleAndCheck();
  // Stops the clients and the checks that rely on one history of the cluster.
  void StopClientsAndOracles();

  SimCluster& cluster() { return cluster_; }
  FaultSchedule& faults() { return faults_; }

 private:
  bool StartAndCreateTopics();
  std::uint64_t DrawRounds();
  void Settle();
  void CheckRunning();
  void CheckPeers(SimBroker& broker);

  SimCluster cluster_;
  Expansion expansion_{cluster_};
  Decommission decommission_{cluster_};
  Replacement replacement_{cluster_};
  Balancing balancing_{cluster_};
  Drainer drainer_{cluster_};
  Corruption corruption_{cluster_, decommission_};
  FaultSchedule faults_{cluster_, drainer_, corruption_};
  FinalCheck check_{cluster_};
  std::optional<TierCheck> tier_check_;  // both only with a bucket
  std::optional<TierFaults> tier_faults_;
};

}  // namespace kronika::sim
