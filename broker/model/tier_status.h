// What a replica, a shard and a broker report of tiered storage. Plain values.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>

#include "base/ids.h"

namespace kronika::broker {

struct TierStatus {
  std::int64_t local_start_offset = 0;
  std::int64_t uploaded_end_offset = -1;  // -1: the bucket has nothing
  // The others are the leader's.
  std::uint64_t remote_bytes = 0;   // from the log's start on; some of them may be local, too
  std::uint64_t pending_bytes = 0;  // wait for their upload
  std::int64_t upload_lag_ms = 0;   // for how long an upload has been due without a break
};

struct TierCounters {
  std::uint64_t upload_errors = 0;
  std::uint64_t read_errors = 0;  // objects that were slow, missing or damaged
  std::uint64_t deleted_objects = 0;
  std::uint64_t lost_objects = 0;  // now: catalogs here name them, and the bucket lacks them
};

// The state of one shard's Tiering (tiering/tiering.h). Merged, it is that of the broker.
struct TierSummary {
  static constexpr std::size_t kLossesMax = 3;

  TierCounters counters = {};
  std::size_t cached_bytes = 0;
  // The last error, once uploads have failed for some seconds without a success; else empty.
  std::string upload_problem = {};
  // The same of reads, until none has failed for a while: those of other objects may succeed.
  std::string read_problem = {};
  std::size_t partitions_with_losses = 0;
  std::map<GroupId, std::string> first_losses = {};  // each shard names up to kLossesMax

  void Merge(const TierSummary& other) {
    counters.upload_errors += other.counters.upload_errors;
    counters.read_errors += other.counters.read_errors;
    counters.deleted_objects += other.counters.deleted_objects;
    counters.lost_objects += other.counters.lost_objects;
    cached_bytes += other.cached_bytes;
    if (upload_problem.empty()) upload_problem = other.upload_problem;
    if (read_problem.empty()) read_problem = other.read_problem;
    partitions_with_losses += other.partitions_with_losses;
    first_losses.insert(other.first_losses.begin(), other.first_losses.end());
  }
};

}  // namespace kronika::broker
