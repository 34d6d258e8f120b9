// RecoveryCluster: the brokers of one seed, those that it has lost, and the records that are
// written to all of them. Disasters, the recovery and the check act on it.
//
// One thread. 1. No member of a new generation hears an old one.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "tests/sim/brokers/replica_levels.h"
#include "tests/sim/oracles/recovery_oracle.h"
#include "tests/sim/seeds/sim_environment.h"

namespace kronika::sim {

class RecoveryCluster : public SimEnvironment {
 public:
  RecoveryCluster(std::uint64_t seed, SeedArguments::Log log);
  ~RecoveryCluster();

  RecoveryOracle& oracle() { return oracle_; }
  // Whoever leads is written to all the while, old members too. A violation ends the wait as true.
  bool Await(const std::function<bool()>& condition, Duration limit);
  void Pass(Duration duration);
  void SetWrites(bool writes) { writes_ = writes; }

  const SimBrokers& members() const { return members_; }
  const SimBrokers& old_members() const { return old_; }
  SimBroker& Any(const SimBrokers& of) { return *of[rng_.Below(of.size())]; }
  SimBroker* FindMember(BrokerId id) const;
  void Restart(SimBroker& broker);
  // It crashes, and is an old member from then on.
  void LoseMember(BrokerId id);
  void StartReplacement(BrokerId id, const Uuid& directory);
  void DropOldMembers() { old_.clear(); }
  bool recovery_begun() const { return begun_; }
  void SetRecoveryBegun(bool begun) { begun_ = begun; }

  // Nobody waits for the answer: the cluster may have no majority.
  void Ask(broker::CallKind kind, const std::string& payload);
  void CreateTopic(std::int32_t partitions, std::int16_t replicas);
  // None: it has no such replica, or that one cannot be read.
  std::optional<std::vector<OracleRecord>> Read(SimBroker& broker, const LogId& log);

  // Once, at the end.
  SeedReport TakeReport();

 private:
  void Write(SimBroker& broker, bool is_member);
  void CheckApart();

  ClusterPlan plan_;
  SimBrokers members_;
  SimBrokers old_;  // lost, with their disks as they were; one of an id runs at a time
  RecoveryOracle oracle_;
  bool writes_ = true;
  bool begun_ = false;  // by some survivor of this disaster: the promise stands from then on
  int topics_ = 0;
};

}  // namespace kronika::sim
