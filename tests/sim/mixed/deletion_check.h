// DeletionCheck: compares every replica of the audited topics with their ledgers. An acknowledged
// record is there, or the configs as they were committed have allowed it to go.
//
// One thread. The newest records are read all the while, because a later config may excuse a loss.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string_view>
#include <utility>

#include "tests/sim/mixed/audited_load.h"

namespace kronika::sim {

// Of the brokers that run; null if none does.
metadata::ImagePtr FindNewestImage(const SimCluster& cluster);

class DeletionCheck {
 public:
  DeletionCheck(SimCluster& cluster, AuditedLoad& load) : cluster_(cluster), load_(load) {}

  void Start();
  // Reads all records, from the bucket too. The cluster has no faults, and the writers have
  // stopped.
  void CheckEverything();
  // The disks and the ledgers are those of an earlier time, and the bucket is not.
  void OnRollback();

 private:
  void WatchConfigsAndClocks();
  void WatchReplicas();
  void ReadOn(BrokerId broker, std::string_view topic, std::int64_t from);
  void CheckReplica(SimBroker& broker, std::string_view topic);
  // Returns the offset behind what was read.
  std::int64_t CheckRead(BrokerId broker, std::string_view topic, std::int64_t from,
                         const Slices& batches);
  void CheckGone(BrokerId broker, std::string_view topic, std::int64_t from, std::int64_t end);

  SimCluster& cluster_;
  AuditedLoad& load_;
  Index observed_;                   // of the newest image so far
  std::int64_t clock_error_ms_ = 0;  // the largest that was too small to be doubted
  std::map<std::string_view, std::set<std::int64_t>> allowed_to_go_;
  bool is_rolled_back_ = false;
};

}  // namespace kronika::sim
