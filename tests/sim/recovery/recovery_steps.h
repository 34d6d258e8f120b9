// What the operator does after a disaster, as `kronika cluster recover` and the manual have it, and
// what happens between the steps.
#pragma once

#include <functional>
#include <optional>

#include "broker/recovery/plan.h"
#include "tests/sim/recovery/recovery_cluster.h"

namespace kronika::sim {

class RecoveryProcedure {
 public:
  explicit RecoveryProcedure(RecoveryCluster& cluster) : cluster_(cluster) {}

  // From the dry run until every lost broker is replaced.
  void Recover();

 private:
  bool TryToRecover();
  std::optional<broker::RecoveryPlan> DryRun();
  std::optional<broker::RecoveryPlan> PlanNow(std::optional<Generation> generation);
  void TakePromise(const broker::RecoveryPlan& plan);
  bool Step(SimBroker& survivor, const std::function<void(Done<void>)>& start);
  void Interfere();
  void ToggleOldMember();
  void CheckOldMembersYield();
  void BringBack();
  void Replace(BrokerId id);

  RecoveryCluster& cluster_;
};

}  // namespace kronika::sim
