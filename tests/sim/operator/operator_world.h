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

#include <cstdint>

#include "tests/sim/operator/operator_cluster.h"
#include "tests/sim/operator/operator_commands.h"
#include "tests/sim/operator/operator_load.h"

namespace kronika::sim {

class OperatorWorld {
 public:
  OperatorWorld(std::uint64_t seed, SeedArguments::Log log) : cluster_(seed, log) {}
  SeedReport Run();

 private:
  void Act();
  // operator_end.cc
  void Recover();
  void Insist(const OperatorCommand& command);
  void ResolveAbsent();
  void BringIn();
  void CheckGone();

  OperatorCluster cluster_;
  OperatorLoad load_{cluster_};
  OperatorCommands commands_{cluster_};
};

}  // namespace kronika::sim
