// ScrubPass: this shard's replicas, in the order of their groups, each read against its sums and
// compared with that of the next live peer (replica_comparison.h, state_comparison.h). Its catalog
// is compared with the bucket. The pass ends with the object. On the shard's loop.
#pragma once

#include <functional>
#include <map>
#include <memory>

#include "base/scope.h"
#include "broker/scrub/shard/digests.h"
#include "broker/scrub/shard/replica_comparison.h"

namespace kronika::broker {

class CatalogAudit;

class ScrubPass {
 public:
  struct Plan {
    GroupId from = kMetadataGroup;
    std::optional<std::vector<GroupId>> groups = std::nullopt;  // none: all of the shard
    std::size_t at_once = 1;
    std::function<std::uint64_t()> bytes_per_second;  // 0: as fast as it goes
    // `peer` is kNoBroker where there was none.
    std::function<void(GroupId, BrokerId peer, const ReplicaComparison::Outcome&)> on_replica;
    std::function<void()> on_end;  // may destroy the object
    SharedUsage running = {};      // `at_once` counts for all passes that share it
  };

  ScrubPass(const ScrubEnvironment& environment, Digests& digests, Plan plan);
  ~ScrubPass();

  std::uint64_t replicas() const { return std::max(replicas_, replicas_done_); }
  std::uint64_t replicas_done() const { return replicas_done_; }
  std::uint64_t bytes_read() const { return bytes_read_; }

 private:
  void GoOn();
  std::optional<GroupId> TakeNext();
  void Compare(GroupId group, const PartitionId& partition);
  void CompareState(GroupId group, BrokerId peer, ReplicaComparison::Outcome outcome);
  void EndReplica(GroupId group, BrokerId peer, ReplicaComparison::Outcome outcome);
  void CompareWithBucket(GroupId group, Callback<void> done);

  const ScrubEnvironment& environment_;
  Digests& digests_;
  const Plan plan_;
  GroupId next_;
  std::size_t taken_ = 0;  // of the plan's groups
  SharedLimit running_{environment_.loop, plan_.running};
  std::uint64_t replicas_ = 0;
  std::uint64_t replicas_done_ = 0;
  std::uint64_t bytes_read_ = 0;
  std::map<GroupId, std::unique_ptr<CatalogAudit>> audits_;
  Error store_failure_{};
  Instant store_skipped_until_;  // else each replica would wait for the deadline
  Scope scope_{environment_.loop};
};

}  // namespace kronika::broker
