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
#include "wal/log/partition_log.h"
#include "wal/record_batch.h"

namespace kronika::wal {

struct OffsetRange {
  std::int64_t from = 0;
  std::int64_t to = 0;  // the first one behind it
  bool empty() const { return from >= to; }
  bool Meets(const BatchHeader& batch) const {
    return batch.next_offset() > from && batch.base_offset < to;
  }
  auto operator<=>(const OffsetRange&) const = default;
};

// How long to wait before so many bytes are read. None: give up.
using ReadPace = std::function<std::optional<Duration>(std::size_t bytes)>;

// Of the batches of `run` that meet the range. Digests of different batches add up. Pure.
std::uint64_t DigestOfBatches(const Slice& run, OffsetRange range);

struct FoldRange {
  OffsetRange range;
  std::int64_t end = 0;                  // not below range.to, and not above the stable offset
  std::size_t map_bytes_max = 64 << 20;  // more keys than fit take more readings
};

class LogDigests {
 public:
  explicit LogDigests(PartitionLog& log) : core_(log.core_) {}

  // Of the log's batches that meet the range. kCorruption: repair.h knows what is damaged.
  void OfBatches(OffsetRange range, ReadPace pace, Done<std::uint64_t> done);
  // Of the records in the range that have a value, and are the last of their key below `end`.
  // Errors as above; kInvalidArgument: there are records that cannot be read.
  void OfFold(const FoldRange& fold, ReadPace pace, Done<std::uint64_t> done);

 private:
  std::shared_ptr<LogCore> core_;
};

}  // namespace kronika::wal
