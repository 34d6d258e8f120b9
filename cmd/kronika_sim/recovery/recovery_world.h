// RecoveryWorld: a cluster that loses its majority and is recovered, from one seed.
//
//   records, moves, cuts and crashes ─▶ a disaster ─▶ dry run ─▶ hold ─▶ begin ─▶ replacements
//   ─▶ all replicas level ─▶ check ─▶ in some seeds once more
//
// One thread. Survivors crash and old members return between any two steps of the recovery, and
// after it. What is checked is in recovery_oracle.h.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "broker/recovery/plan.h"
#include "cmd/kronika_sim/brokers/replica_levels.h"
#include "cmd/kronika_sim/oracles/recovery_oracle.h"
#include "cmd/kronika_sim/seeds/run_seeds.h"

namespace kronika::sim {

class SimLog;

// What of a group's log a broker had when it died: at least `durable`, at most `last`.
struct KeptLog {
  Index durable;
  Index last;
  raft::TermHistory terms;
};
using KeptLogs = std::map<GroupId, KeptLog>;

class RecoveryWorld {
 public:
  RecoveryWorld(std::uint64_t seed, SeedArguments::Log log);
  ~RecoveryWorld();
  SeedReport Run();

 private:
  // recovery_world.cc
  void Pass(Duration duration);
  bool Await(const std::function<bool()>& condition, Duration limit);
  void Write(SimBroker& broker, bool is_member);
  void Ask(broker::CallKind kind, const std::string& payload);
  void CreateTopic(std::int32_t partitions, std::int16_t replicas);
  void MovePartition();
  void Unrest();
  void Restart(SimBroker& broker);
  SimBroker& Any(const SimBrokers& of) { return *of[rng_.Below(of.size())]; }
  void Violation(const std::string& what);
  void Count(const std::string& what) { ++report_.counts[what]; }
  bool Failed() const { return !report_.violation.empty(); }

  // recovery_disasters.cc
  void Disaster();
  void LoseBrokers();
  void DamageReplicas();
  void RestoreCopies();
  void LetCopiesRun();
  void HoldAllAsCopies();

  // recovery_histories.cc
  using Brokers = std::vector<SimBroker*>;
  using KeptByBroker = std::map<BrokerId, KeptLogs>;
  void AdmitCopy();
  // The copy is the first of `majority`.
  void MeetWitnesses(const Brokers& witnesses, const Brokers& majority, const KeptByBroker& kept);
  void MeetUnawareOfTheCopy(const Brokers& witnesses, const Brokers& majority, KeptByBroker kept);
  void StartInAnyOrder(std::vector<SimBroker*> brokers);

  // recovery_steps.cc
  void Recover();
  bool TryToRecover();
  std::optional<broker::RecoveryPlan> DryRun();
  std::optional<broker::RecoveryPlan> PlanNow(std::optional<Generation> generation);
  void TakePromise(const broker::RecoveryPlan& plan);
  bool Step(SimBroker& survivor, const std::function<void(Done<void>)>& start);
  void Interfere();
  void ToggleOldMember();
  void CheckApart();
  void CheckOldMembersYield();
  void BringBack();
  void Replace(BrokerId id);

  // recovery_check.cc
  std::optional<std::vector<OracleRecord>> Read(SimBroker& broker, const LogId& log);
  bool Well();
  void CheckEverything();
  void CheckLog(const LogId& log, const metadata::GroupMembers& members);

  SeededRng rng_;
  SeededRng network_rng_;
  SeededRng scheduler_rng_;
  SimScheduler scheduler_;
  std::unique_ptr<SimLog> log_;
  ClusterPlan plan_;
  std::unique_ptr<raft::SimNetwork> network_;
  SimBrokers members_;
  SimBrokers old_;  // lost, with their disks as they were; one of an id runs at a time
  RecoveryOracle oracle_;
  SeedReport report_;
  bool writes_ = true;
  bool begun_ = false;  // by some survivor of this disaster: the promise stands from then on
  int topics_ = 0;
};

}  // namespace kronika::sim
