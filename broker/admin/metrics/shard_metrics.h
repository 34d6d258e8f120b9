// ShardMetrics: the counters and gauges that the shards keep, as /metrics and /v1/status report
// them. Each shard reads its own on request, and the main loop adds them up.
//
// A new figure needs a member here, and a line in each of ReadShardMetrics() and Add(). Reading it
// must not walk over the replicas.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <vector>

#include "base/lifetime.h"
#include "broker/model/sharded.h"
#include "broker/partition/schemas/schema_counters.h"
#include "broker/scrub/scrub_counters.h"
#include "broker/shard/shard.h"
#include "broker/share/share_counts.h"

namespace kronika::broker {

// Values only, since it changes loops.
struct ShardMetrics {
  wal::JournalStatus journal;  // ids, sequences and errors are those of the main shard
  CheckpointerCounters checkpoints;
  std::vector<raft::PeerSnapshot> peers;  // by id; all but the counters is the main shard's
  std::vector<raft::CatchUp> catch_ups;   // by broker
  raft::InstallCounters installs;
  std::uint64_t moved_bytes = 0;
  raft::LeadershipCounters leaderships_gained;
  TransferCounters transfers;
  std::size_t fenced_replicas = 0;
  std::size_t offline_replicas = 0;  // those of them in an offline data directory
  std::uint64_t duplicates = 0;
  std::size_t tail_cache_bytes = 0;
  CompactionCounters compaction;
  RetentionCounters retention;
  SchemaCounters schemas;
  ShareCounts shares;
  std::size_t share_read_bytes = 0;
  ScrubCounters scrub;

  // `other` is of a shard with a higher id.
  void Add(const ShardMetrics& other);
};

// On the shard's loop.
ShardMetrics ReadShardMetrics(Shard& shard);

// On the main loop. A shard that does not answer counts with its last answer, so that no counter of
// the broker falls.
class ShardMetricsReader {
 public:
  // `shards` outlives it.
  explicit ShardMetricsReader(const Sharded<Shard>& shards) : shards_(shards) {}

  // Gives the sum over all shards, possibly inside the call. Their ShardStatus is then as new.
  void Read(std::move_only_function<void(const ShardMetrics&)> done);

 private:
  const Sharded<Shard>& shards_;
  std::vector<ShardMetrics> last_;  // by shard
  Lifetime lifetime_;
};

}  // namespace kronika::broker
