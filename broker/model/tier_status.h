// What a replica, and a broker, tell of tiered storage. Plain values.
#pragma once

#include <cstdint>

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

}  // namespace kronika::broker
