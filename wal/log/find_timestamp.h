// Finding records by time: segments, then chunks, then batches are ruled out by their largest
// timestamps; only what may hold the answer is read. On the partition's loop.
#pragma once

#include "wal/log/log_core.h"

namespace kronika::wal {

// Among the records at or above `offset` in a run of whole checked batches. `done` runs inside the
// call, unless `heavy` has to read a batch; it may be null. kBusy: as HeavyReads.
void FindTimestampInRun(HeavyReads* heavy, Slice run, std::int64_t at_least, std::int64_t offset,
                        Callback<std::optional<OffsetAndTimestamp>> done);
void LargestTimestampInRun(HeavyReads* heavy, Slice run, std::int64_t offset,
                           Callback<std::int64_t> done);

// As PartitionLog::FindTimestamp and FindLargestTimestamp.
void SearchTimestamp(std::shared_ptr<LogCore> core, std::int64_t at_least,
                     Done<std::optional<OffsetAndTimestamp>> done);
void SearchLargestTimestamp(std::shared_ptr<LogCore> core, Done<OffsetAndTimestamp> done);

}  // namespace kronika::wal
