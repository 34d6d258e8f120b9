// FullRestarts: what happens to all brokers at once: older disks are put back, the cluster is
// recovered, every clock jumps.
//
// One thread. These come last in a seed, with the audited clients alone: the other oracles know
// only one history, and a time that goes on evenly.
#pragma once

#include <functional>
#include <map>
#include <string_view>
#include <vector>

#include "tests/sim/mixed/mixed_cluster.h"

namespace kronika::sim {

class FullRestarts {
 public:
  explicit FullRestarts(MixedCluster& mixed) : mixed_(mixed) {}

  // Copies all disks at one moment under load. Then a topic is deleted by mistake.
  void CopyDisks();
  // Stops all brokers, puts the copies back if there are any, and starts them. The deleted topic
  // has to be whole again, though the bucket has lost its objects.
  void Restart(bool recovers);
  // They all go ahead by more than kKeptTopic's retention, before a restart or during it.
  void JumpAllClocks();

 private:
  void Recover();
  void OnEachSurvivor(const std::function<void(broker::Survivor&, Done<void>)>& step);
  void ResumeService();

  MixedCluster& mixed_;
  SimCluster& cluster_ = mixed_.cluster;
  std::vector<SimBroker::Directory> copies_;
  std::map<std::string_view, Ledger> copied_ledgers_;
};

}  // namespace kronika::sim
