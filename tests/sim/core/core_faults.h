// What goes wrong in a simulated group, and what clients and operators ask of it.
// One thread.
#pragma once

#include <cstdint>

#include "tests/sim/core/core_group.h"

namespace kronika::sim {

class CoreFaults {
 public:
  explicit CoreFaults(CoreGroup& group) : group_(group), rng_(group.rng()) {}

  // Each fault and each request schedules the next one, until End().
  void Start(bool with_stops);
  void End() { storm_ = false; }

 private:
  using Id = CoreGroup::Id;
  using Link = CoreGroup::Link;
  using Host = CoreGroup::Host;

  void NextFault();
  void CrashOne();
  void StopOne();
  void NextStop();
  void HandOver(Id id);
  void PauseOne();
  void CutSome();
  void SlowDisk();
  void RefuseForAWhile();
  void ResetStream();
  void Transfer();
  void ChangeMembership();
  void AddLearners(raft::Membership& target);
  void CheckpointOne();
  void NextRequest();

  CoreGroup& group_;
  Rng& rng_;
  bool storm_ = true;
  std::uint64_t metadata_index_ = 1;
};

}  // namespace kronika::sim
