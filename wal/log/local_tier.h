// What tiered storage needs of a PartitionLog, whose log_start_offset() is the local start then.
//
// On the partition's loop.
#pragma once

#include <cstdint>

namespace kronika::wal {

class PartitionLog;

// As SetLogStart, but the batches below are in the bucket, so their leader epochs stay.
void SetLocalStart(PartitionLog& log, std::int64_t offset);

// Of the batches from `offset` on, and never more: the chunk that holds the offset may be left out,
// and so may its segment if that was not read since the start.
std::uint64_t BytesFrom(const PartitionLog& log, std::int64_t offset);

std::int64_t LastAppendTime(const PartitionLog& log);

// Grows whenever compaction drops tombstones or markers, also below the removal horizon.
std::uint32_t CountRemovals(const PartitionLog& log);

}  // namespace kronika::wal
