// ScriptStorage: when the disks and state machines of a script's replicas finish their work.
//
// One thread. What is held moves only by a command that names it, not by settling.
#pragma once

#include <set>

#include "tests/scripts/raft/script_replicas.h"

namespace kronika::raft {

class ScriptStorage {
 public:
  explicit ScriptStorage(ScriptReplicas& replicas) : replicas_(replicas) {}

  void HoldDisk(const Words& words);
  void HoldApply(const Words& words);
  void HoldReads(const Words& words);
  void Let(const Words& words);
  void Written(const Words& words);
  void ApplySome(const Words& words);
  void Checkpoint(const Words& words);
  void ReadStore(const Words& words);
  void Release(const Words& words);
  void Compact(const Words& words);

  // Finishes the writes and applies that are not held. False if there were none.
  bool FinishAll();

 private:
  ScriptReplicas& replicas_;
  std::set<ReplicaId> held_disks_;
  std::set<ReplicaId> held_applies_;
};

}  // namespace kronika::raft
