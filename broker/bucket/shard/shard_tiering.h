// ShardTiering: tiered storage in one shard. It has the Tiering that the shard's replicas share,
// and answers what the main loop's BucketParts ask about them.
//
// On the shard's loop. Every shard has one, also without a bucket. It outlives the replicas.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>

#include "base/mailbox.h"
#include "base/scope.h"
#include "broker/bucket/owner_lease.h"
#include "broker/replicas/log_walk.h"
#include "broker/tiering/tiering.h"

namespace kronika::raft {
class Calls;
}

namespace kronika::broker {

struct CatalogOffer;

// Of the partitions that one shard, or one broker, leads.
struct TierTotals {
  std::uint64_t remote_bytes = 0;
  std::uint64_t pending_bytes = 0;
  std::int64_t upload_lag_ms = 0;        // the longest
  std::int64_t bucket_only_offsets = 0;  // below the local starts
  bool has_tiered = false;

  void Add(const Replica& replica);
  void Merge(const TierTotals& other);
};

struct TieringOptions {
  Duration grace = {};
  std::size_t cache_bytes = 0;
  std::size_t upload_bytes = 0;
};

class ShardTiering {
 public:
  struct Environment {
    Loop& loop;
    Log& log;
    Rng& rng;
    ObjectStore* store;  // null: the node file names no bucket
    DeletionGate& gate;
    const OwnerLease& lease;
    std::function<metadata::ImagePtr()> image;
    FirstReplicaFrom replicas;
    Remote<raft::Calls> calls;
    TieringOptions options;
    TieringLimits limits = {};
  };
  explicit ShardTiering(const Environment& with);

  // Null without a bucket.
  Tiering* for_replicas() { return tiering_ ? &*tiering_ : nullptr; }
  TierSummary Summarize() const { return tiering_ ? tiering_->Summarize() : TierSummary(); }
  // Walks the replicas in steps.
  void SumUp(std::move_only_function<void(const TierTotals&)> done);
  // A follower's offer to the leader of its partition.
  Status TakeOffer(CatalogOffer offer);

 private:
  const FirstReplicaFrom replicas_;
  const LeasedOwner owner_;
  std::optional<Tiering> tiering_;
  Scope scope_;
};

}  // namespace kronika::broker
