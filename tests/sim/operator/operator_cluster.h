// OperatorCluster: the machines of an operator's seed, with right and wrong directories, and the
// model of what the cluster should be.
//
// One thread. 1. Only Look() moves a machine among strangers, brokers and those that are gone.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <vector>

#include "tests/sim/brokers/replica_levels.h"
#include "tests/sim/operator/operator_model.h"
#include "tests/sim/operator/operator_namesake.h"
#include "tests/sim/seeds/sim_environment.h"

namespace kronika::sim {

class OperatorCluster : public SimEnvironment {
 public:
  OperatorCluster(std::uint64_t seed, SeedArguments::Log log);
  ~OperatorCluster();

  OperatorModel& model() { return model_; }
  // What all commands that were taken, and the steps that followed, have made of the cluster.
  void Look();
  // As RunUntilTrue, with a look at the cluster ten times a second.
  bool Await(const std::function<bool()>& condition, Duration limit);
  // Who runs and who asks to be let in, around a command.
  Surroundings LookBefore();
  void LookAfter(Surroundings& around);
  // As of the last look.
  const metadata::ImagePtr& newest() const { return newest_; }

  const SimBrokers& brokers() const { return brokers_; }
  const SimBrokers& strangers() const { return strangers_; }
  const SimBrokers& gone() const { return gone_; }
  std::set<BrokerId> Running() const;
  SimBroker* MachineOf(BrokerId broker) const;
  // Whoever runs goes on.
  void Restart(SimBroker& broker);

  // operator_directories.cc. False: that cannot be done now, and nothing happened.
  bool LoseDisk();
  bool FormatNewcomer();
  bool FormatNamesake();
  // Namesakes are switched off and all others started, a lost disk's broker on a right directory.
  void StartRightProcesses();
  void StartOnNewDirectory(SimBroker& stranger);
  void DropStranger(BrokerId id);
  std::set<Applicant> Applicants() const;
  const std::vector<Uuid>& directories() const { return directories_; }
  const std::optional<Applicant>& lost() const { return lost_; }

  // Once, at the end.
  SeedReport TakeReport();

 private:
  struct Asked {
    Instant since, last;
  };

  const metadata::ImagePtr& Newest();
  void StartNamesake(metadata::Identity identity, bool stale);
  void OnKnock(const raft::PeerHello& hello);
  metadata::FoundingText AnyText();
  metadata::Identity JoinerOf(BrokerId broker, const Uuid& directory) const;
  Uuid NewDirectory();
  void LetIn();
  void Welcome(BrokerId broker, const Uuid& directory);

  ClusterPlan plan_;
  SimBrokers brokers_;    // of the cluster, also with a new disk
  SimBrokers strangers_;  // that ask to join
  SimBrokers gone_;
  std::vector<std::unique_ptr<Namesake>> namesakes_;
  OperatorModel model_;
  metadata::ImagePtr newest_;
  std::vector<Uuid> directories_;  // all that there ever were
  std::map<Applicant, Asked> asked_;
  std::map<BrokerId, Instant> ran_;  // until when
  std::optional<Applicant> lost_;    // the disk that is lost, and what has its place
};

}  // namespace kronika::sim
