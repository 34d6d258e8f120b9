// ScriptReplicas: the replicas of a script, and the commands that create, crash and inspect them.
//
// One thread. A replica that was added stays, running or crashed.
#pragma once

#include <map>
#include <memory>

#include "tests/scripts/raft/script_text.h"
#include "tests/sim/core/core_replica.h"

namespace kronika::raft {

using Link = std::pair<ReplicaId, ReplicaId>;  // from, to

class ScriptReplicas {
 public:
  explicit ScriptReplicas(Transcript& transcript) : transcript_(transcript) {}

  void Set(const Words& words);
  void AddNodes(const Words& words);
  void AddEmpty(const Words& words);
  void Crash(const Words& words);
  void Restart(const Words& words);
  void Status(const Words& words);
  void ShowLog(const Words& words);
  void CaughtUp(const Words& words);
  void Same(const Words& words);

  const std::map<ReplicaId, std::unique_ptr<sim::CoreReplica>>& all() const { return replicas_; }
  const Invariants& invariants() const { return invariants_; }
  sim::CoreReplica& At(ReplicaId id);
  // "1,2" or "*".
  std::vector<ReplicaId> Ids(const std::string& names) const;
  // "1->2", "1-2" (both ways), "1" (all links of 1), "*".
  std::vector<Link> Links(const std::string& text) const;
  // Prints each replica whose state differs from what was last printed of it.
  void SayChanges();

 private:
  void Add(ReplicaId id, Membership founding);

  Transcript& transcript_;
  Options options_;
  Invariants invariants_;
  std::map<ReplicaId, std::unique_ptr<sim::CoreReplica>> replicas_;
  std::map<ReplicaId, std::string> shown_;
};

}  // namespace kronika::raft
