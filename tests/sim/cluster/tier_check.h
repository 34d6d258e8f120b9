// TierCheck: looks at the replicas and the bucket of `kronika-sim tiering` all the while, and at
// what is left in the end. oracles/bucket_oracle.h has the rules for single objects.
//
// One thread.
// 1. No replica's local start lies above the end of its catalog (safety rule S1).
// 2. A foreign owner mark stops all deletion until a claim; without one nobody asks for a claim
//    (S5).
// 3. The newest whole chain of the compacted topic folds to what was written below its end.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>

#include "base/scope.h"
#include "tests/sim/cluster/sim_cluster.h"
#include "tests/sim/oracles/bucket_oracle.h"

namespace kronika::sim {

class TierCheck {
 public:
  explicit TierCheck(SimCluster& cluster);

  // At most once each. Returns when the last listing without that mark counts no more.
  Instant OnForeignMark();
  void OnClaimAsked();
  // Of the partition with the most.
  std::uint64_t extents() const { return extents_; }
  // After the last fault and write: all is uploaded, and what has expired or was deleted goes.
  void AwaitRest();
  // Last of all. A seed that has tiered nothing fails.
  void CheckCounts();

 private:
  void OnRequest(ObjectCall call, const std::string& key);
  void LookAtBrokers();
  void LookAtReplica(SimBroker& broker, const broker::ReplicaLog& log);
  void CheckCompacted();
  std::string Unrest();

  SimCluster& cluster_;
  BucketOracle oracle_;
  std::map<std::pair<BrokerId, GroupId>, wal::CatalogPtr> seen_;
  wal::CatalogPtr compacted_;  // the furthest whole one
  std::optional<Instant> deletes_end_;
  std::optional<Instant> deletes_resume_;
  std::uint64_t extents_ = 0;
  std::uint64_t reads_ = 0;
  bool clock_jumped_ = false;  // retention pauses for minutes then
  // Were led by a broker whose clock was ahead, and that heard too few peers to know.
  std::set<GroupId> dated_ahead_;
  Scope scope_;
};

// Runs the cluster until `condition` holds, which is asked only now and then.
bool PollUntil(SimCluster& cluster, const std::function<bool()>& condition, Duration limit);

}  // namespace kronika::sim
