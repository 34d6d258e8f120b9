// Digests of offset ranges, by which replicas are compared. Making one reads the range from the
// disk and checks it against its sums, so it is what finds damage, too (decision 0040).
//
// On the partition's loop; hashes are made on a background thread.
// 1. A digest does not depend on how a replica has cut its log into segments and chunks.
// 2. It is a sum of SipHashes, and shares nothing with the CRCs that guard the same bytes.
// 3. A digest of batches can be compared from `dense_from` on. Below, only the fold can: the last
//    committed value of each key, at an end that neither replica has compacted past.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>

#include "base/loop.h"
#include "wal/record_batch.h"

namespace kronika::wal {

class PartitionLog;

struct OffsetRange {
  std::int64_t from = 0;
  std::int64_t to = 0;  // the first one behind it
  bool empty() const { return from >= to; }
  bool Meets(const BatchHeader& batch) const {
    return batch.next_offset() > from && batch.base_offset < to;
  }
  auto operator<=>(const OffsetRange&) const = default;
};

struct LogBounds {
  std::int64_t first = 0;  // of its segments, which may be before or behind the start
  std::int64_t start = 0;
  std::int64_t end = 0;
  std::int64_t dense_from = 0;  // these two: log_core.h
  std::int64_t compacted_to = 0;
  std::int64_t removal_horizon = -1;
  bool operator==(const LogBounds&) const = default;
};
LogBounds BoundsOf(const PartitionLog& log);
// Where the segment ends that has `offset`; the log's end for the last one.
std::int64_t EndOfSegmentAt(const PartitionLog& log, std::int64_t offset);

// How long to wait before so many bytes are read. None: give up.
using ReadPace = std::function<std::optional<Duration>(std::size_t bytes)>;

// Of the batches of `run` that meet the range. Digests of different batches add up. Pure.
std::uint64_t DigestOfBatches(const Slice& run, OffsetRange range);
// Of the log's batches that meet the range. kCorruption: repair.h knows what is damaged.
void DigestBatches(PartitionLog& log, OffsetRange range, ReadPace pace, Done<std::uint64_t> done);

struct FoldRange {
  OffsetRange range;
  std::int64_t end = 0;                  // not below range.to, and not above the stable offset
  std::size_t map_bytes_max = 64 << 20;  // more keys than fit take more readings
};
// Of the records in the range that have a value, and are the last of their key below `end`.
// Errors as above; kInvalidArgument: there are records that cannot be read.
void DigestFold(PartitionLog& log, const FoldRange& fold, ReadPace pace, Done<std::uint64_t> done);

}  // namespace kronika::wal
