// SimCluster: the brokers of one seed with their network and clients, on one scheduler, and the
// report of what happened to them. Faults and checks act on it; it knows none of them.
//
// One thread. 1. Brokers are in the order of their ids, from 1.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "tests/sim/brokers/cluster_broker.h"
#include "tests/sim/brokers/cluster_wire.h"
#include "tests/sim/brokers/replica_levels.h"
#include "tests/sim/clients/cluster_load.h"
#include "tests/sim/cluster/scenario.h"
#include "tests/sim/oracles/cluster_oracle.h"
#include "tests/sim/seeds/sim_environment.h"

namespace kronika::sim {

class QueueLoad;

class SimCluster : public SimEnvironment {
 public:
  SimCluster(const Scenario& scenario, SeedArguments::Log log);
  ~SimCluster();

  const Scenario& scenario() const { return scenario_; }
  SimWires& wires() { return *wires_; }
  ClusterLoad& load() { return *load_; }
  // Null without share groups.
  QueueLoad* queues() { return queues_.get(); }
  // Only if the scenario tiers.
  SimBucket& bucket() { return *bucket_; }
  Oracle& oracle() { return oracle_; }
  void RunFor(Duration duration) { scheduler_.RunFor(duration); }
  bool RunUntilTrue(const std::function<bool()>& condition, Duration limit) {
    return scheduler_.RunUntilTrue(condition, limit);
  }

  const SimBrokers& brokers() const { return brokers_; }
  SimBroker& BrokerOf(BrokerId id) { return *brokers_[scenario_.IndexOf(id)]; }
  SimBroker& AnyBroker() { return *brokers_[rng_.Below(brokers_.size())]; }
  // Null: nobody listens there.
  SimPort* PortOf(BrokerId id);
  // Runs, and was not let in yet, as far as was heard; null: there is none.
  SimBroker* joiner() { return joiner_.get(); }
  void StartJoiner();
  void AdmitJoiner() { brokers_.push_back(std::move(joiner_)); }
  void RemoveLastBroker() { brokers_.pop_back(); }

  void LosePower(SimBroker& broker);
  // Until its process is gone. Whether it came that far within what the daemon takes.
  bool Stop(SimBroker& victim);
  // From the other brokers, both ways.
  void Isolate(SimBroker& victim);
  void RestartAtHeal(BrokerId id) { restart_at_heal_.insert(id); }
  // Links and disks are as usual again, and every broker is started.
  void HealFaults();

  // Those that run and have no paused loop.
  std::vector<SimBroker*> Responsive() const;
  // An operator's call through `asked`; the cluster runs until the answer comes, or its timeout.
  Status AskController(SimBroker& asked, broker::CallKind kind, const std::string& payload);

  // Every broker is ready, and every group has a leader whose replicas are caught up.
  bool Sound();
  // No membership is about to change, as every broker that runs knows.
  bool NothingMoves();
  // Both, and the mover begins no reassignment.
  bool SoundAndAtRest() { return load_->mover().rests() && NothingMoves() && Sound(); }
  std::string TransactionsUnrest();  // what keeps their logs from rest; empty: nothing
  std::string DescribeBrokers();

  // Once, at the end: with the hash, and with the counters of the network and the brokers.
  SeedReport TakeReport();

 private:
  void MakePlan();
  void PlanTransactions(std::uint64_t seed);
  void PlanTiering();

  static constexpr std::int32_t kCoordinatorPartitions = 2;  // of groups, and of transactions

  const Scenario scenario_;
  ClusterPlan plan_;
  std::unique_ptr<SimBucket> bucket_;
  SimBrokers brokers_;
  std::unique_ptr<SimBroker> joiner_;
  std::unique_ptr<SimLoop> clients_;
  Oracle oracle_;
  std::unique_ptr<SimWires> wires_;
  std::unique_ptr<ClusterLoad> load_;
  std::unique_ptr<QueueLoad> queues_;
  std::set<BrokerId> restart_at_heal_;
};

// Low, or so full that its replicas follow no more; never so that a write fails. 0: plenty.
void LeaveRoom(SimBroker& broker, std::uint64_t bytes);

}  // namespace kronika::sim
