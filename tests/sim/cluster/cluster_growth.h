// New brokers that join while everything else goes wrong.
//
//   formatted, started ─▶ refused by all ─▶ `broker add` through a live broker
//   ─▶ one of the cluster, with all that happens to it ─▶ registered: clients and partitions come
//   ─▶ five vote
//
// Nobody takes part before the operator's word.
#pragma once

#include <cstddef>

#include "tests/sim/cluster/sim_cluster.h"

namespace kronika::sim {

// Does nothing in a seed without newcomers.
class Expansion {
 public:
  explicit Expansion(SimCluster& cluster)
      : cluster_(cluster), newcomers_(cluster.scenario().newcomers) {}

  // One step of it, whatever else is wrong.
  void Pursue();
  // The rest, in a healed cluster.
  void Finish();
  bool Grown();

 private:
  bool AskToAdd(const SimBroker& joiner);
  void TakeIn();

  SimCluster& cluster_;
  const std::size_t newcomers_;
  bool asked_for_joiner_ = false;
};

}  // namespace kronika::sim
