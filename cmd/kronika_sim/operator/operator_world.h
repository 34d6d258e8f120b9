// OperatorWorld: a cluster in the hands of somebody who mistypes, repeats and does things in the
// wrong order, from one seed.
//
//   start ─▶ topic ─▶ records, stops, starts, a lost disk, new and wrong directories, and commands
//   with any id and any directory ─▶ what refusals advise ─▶ all replicas level, with every
//   acknowledged record
//
// One thread. 1. At most one disk is lost at a time, when every replica is level: whatever ends
// more than that was done by a command.
// 2. A command is taken only if the model of the cluster allows it (operator_model.h), and leaves
// every group a majority of brokers that are neither drained nor gone.
// 3. Each refusal names a right command, or a cause that is there (operator_advice.h).
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>

#include "cmd/kronika_sim/brokers/replica_levels.h"
#include "cmd/kronika_sim/operator/operator_model.h"
#include "cmd/kronika_sim/operator/operator_namesake.h"
#include "cmd/kronika_sim/oracles/cluster_oracle.h"
#include "cmd/kronika_sim/seeds/run_seeds.h"

namespace kronika::sim {

class SimLog;

class OperatorWorld {
 public:
  OperatorWorld(std::uint64_t seed, SeedArguments::Log log);
  ~OperatorWorld();
  SeedReport Run();

 private:
  struct Asked {
    Instant since, last;
  };
  struct Answer {
    BrokerId by = kNoBroker;
    bool taken = false;
    bool unknown = false;  // nobody could be asked, or answered
    std::string refusal;
    Uuid directory;  // that was let in
  };

  // operator_world.cc
  void CreateTopic(const std::string& name, std::int32_t partitions);
  void Write();
  void WriteTo(broker::Partition& partition, const LogId& log, BrokerId leader);
  void Act();
  void Restart(SimBroker& broker);
  const metadata::ImagePtr& Newest();
  void Look();
  bool Await(const std::function<bool()>& condition, Duration limit);
  std::set<BrokerId> Running() const;
  SimBroker* MachineOf(BrokerId broker) const;
  void Violation(const std::string& what);
  void Count(const std::string& what) { ++report_.counts[what]; }
  bool Failed() const { return !report_.violation.empty(); }

  // operator_directories.cc
  void LoseDisk();
  void FormatNewcomer();
  void FormatNamesake();
  void StartNamesake(metadata::Identity identity, bool stale);
  void OnKnock(const raft::PeerHello& hello);
  metadata::FoundingText AnyText();
  metadata::Identity JoinerOf(BrokerId broker, const Uuid& directory) const;
  Uuid NewDirectory();
  std::set<Applicant> Applicants() const;
  void LetIn();
  void Welcome(BrokerId broker, const Uuid& directory);

  // operator_commands.cc
  OperatorCommand AnyCommand();
  void TryCommand() { GiveCommand(AnyCommand()); }
  bool GiveCommand(const OperatorCommand& command);
  void LookAfter(Surroundings& around);
  Answer Ask(const OperatorCommand& command);
  void CheckTaken(OperatorCommand command, const Answer& answer, const Surroundings& around);
  void CheckSilence(const OperatorCommand& command, const Surroundings& around);

  // operator_end.cc
  void Recover();
  void Insist(const OperatorCommand& command);
  void ResolveAbsent();
  void BringIn();
  void CheckGone();
  void ElectLeaders(const std::string& name);
  void CheckServing();
  void CheckRecords();
  void CheckReplica(SimBroker& broker, const LogId& log);

  SeededRng rng_;
  SeededRng network_rng_;
  SeededRng scheduler_rng_;
  SimScheduler scheduler_;
  std::unique_ptr<SimLog> log_;
  ClusterPlan plan_;
  std::unique_ptr<raft::SimNetwork> network_;
  SimBrokers brokers_;    // of the cluster, also with a new disk
  SimBrokers strangers_;  // that ask to join
  SimBrokers gone_;
  std::vector<std::unique_ptr<Namesake>> namesakes_;
  Oracle oracle_;
  SeedReport report_;
  std::map<Uuid, std::int32_t> topics_;  // their partitions
  int values_ = 0;
  std::set<BrokerId> acknowledged_by_;
  std::optional<OperatorCommand::Verb> habit_;
  OperatorModel model_;
  metadata::ImagePtr newest_;
  std::vector<Uuid> directories_;  // all that there ever were
  std::map<Applicant, Asked> asked_;
  std::map<BrokerId, Instant> ran_;  // until when
  std::optional<Applicant> lost_;    // the disk that is lost, and what has its place
};

}  // namespace kronika::sim
