// TierFaults: what happens to the bucket of `kronika-sim tiering`, and its operator, who claims
// the bucket.
//
// One thread. A fault of the store lasts through the cluster's next one: SimCluster::HealFaults
// does not end it. So whatever that fault awaits has to come without the store (safety rule S6).
#pragma once

#include <set>
#include <string>

#include "tests/sim/cluster/tier_check.h"

namespace kronika::sim {

class TierFaults {
 public:
  TierFaults(SimCluster& cluster, TierCheck& check);

  // What a full run has to count above 0.
  static std::set<std::string> RequiredCounts();

  // Under load, before the first fault.
  void Start();
  // Ends the last fault of the store, and mostly begins another.
  void InjectNext();
  // After the cluster's faults: the store works, and is the cluster's own.
  void Finish();

 private:
  enum class Dispute { kNone, kOpen, kClaimed };

  void PutForeignMark();
  void Claim();

  SimCluster& cluster_;
  TierCheck& check_;
  SimClient operator_;
  Dispute dispute_ = Dispute::kNone;
  Instant claim_due_;
};

// As `kronika storage claim` does. Returns whether it has succeeded.
bool ClaimThrough(SimCluster& cluster, SimBroker& asked);

// tier_outage.cc. The store of a sound cluster is away for seconds. No produce waits for it, nor
// does a fetch that has local records; uploads go on afterwards, also from full disks. False: the
// cluster was not sound.
bool StopStoreWhileSound(SimCluster& cluster);

}  // namespace kronika::sim
