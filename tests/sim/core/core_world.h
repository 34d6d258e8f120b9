// CoreWorld: one simulated Raft group from one seed: replicas, a network that loses, repeats and
// reorders, disks that are slow and forget, pauses, crashes, stops, cuts, changes of the
// configuration, transfers, reads.
//
// One thread. Three phases:
//   storm   faults of all kinds, clients write and read
//   heal    everything runs; one leader, equal replicas, no change unfinished, or it is a violation
//   calm    one link or replica is cut at a time; the term stays, a leader without a quorum lets go
#pragma once

#include <cstdint>

#include "tests/sim/core/core_faults.h"
#include "tests/sim/core/core_group.h"

namespace kronika::sim {

class CoreWorld {
 public:
  CoreWorld(std::uint64_t seed, SeedArguments::Log log) : seed_(seed), group_(seed, log) {}
  SeedReport Run();

 private:
  using Id = CoreGroup::Id;

  void Storm();
  void Heal();
  bool Converged();
  void Calm();
  void CalmCut(Id leader, bool of_leader);

  const std::uint64_t seed_;
  CoreGroup group_;
  CoreFaults faults_{group_};
};

}  // namespace kronika::sim
