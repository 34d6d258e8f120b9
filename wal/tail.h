// Committed batches in memory: those that are not in a segment yet, and those that are kept for
// readers near the end.
//
// Used from one worker's loop. One TailCache is shared by all partitions of the worker; each has a
// Tail in it.
// 1. A *pinned* run (not yet in a segment) is never dropped. The others are dropped while the cache
//    exceeds its bound, but they keep half of the bound however much is pinned. Otherwise the write
//    of a chunk would take its newest batches from the consumers that are about to fetch them.
// 2. Written runs are dropped in the order of their appends, not of their writes. Runs that were
//    read from a segment go first while they take more room than those, least recently used first.
//    So readers of old records cannot take the cache from readers near the end.
// 3. A block (base/buffer.h) is charged whole, and once, however many runs lie in it. A small slice
//    of a large block is copied when it is unpinned, so that it does not hold the block.
//    Consecutive ones become one run.
// 4. Runs of one Tail do not overlap. In a compacted log a run covers the offsets up to the next.
// 5. A Tail is destroyed before its TailCache.
#pragma once

#include <cstdint>
#include <functional>
#include <list>
#include <map>
#include <optional>
#include <unordered_map>

#include "base/buffer.h"
#include "base/queue.h"
#include "base/result.h"
#include "wal/record_batch.h"

namespace kronika::wal {

class Tail;

class TailCache {
 public:
  explicit TailCache(std::size_t bytes_max) : bytes_max_(bytes_max) {}
  // Of all blocks that its runs keep alive.
  std::size_t bytes() const { return bytes_; }

 private:
  friend class Tail;
  struct Victim {
    Tail* tail;
    std::int64_t base_offset;
  };
  using Victims = std::list<Victim>;  // the first one is dropped first
  // Batches that were appended at about the same time, to any Tail, have the same generation.
  using Generation = std::uint64_t;
  static constexpr Generation kFromSegment = UINT64_MAX;

  Generation CountAppend(std::size_t bytes);
  void Charge(const Slice& run);
  void Discharge(const Slice& run);
  std::size_t& UnpinnedBytes(Generation generation);
  void Shrink();

  std::size_t bytes_max_;
  std::size_t bytes_ = 0;
  std::size_t written_bytes_ = 0;  // these two: of the unpinned runs
  std::size_t from_segment_bytes_ = 0;
  std::uint64_t appended_bytes_ = 0;
  // By block_id(): how many runs lie in a block that none of them fills. The count is not in the
  // block, because the caches of several loops may share that.
  std::unordered_map<const void*, std::uint32_t> runs_in_block_;
  std::map<Generation, Victims> victims_;  // the unpinned runs; no list is empty
};

// Whole batches that a read returns, in order.
struct BatchRange {
  Slices batches;  // each slice holds one or more whole batches
  // Behind the last of them, or as far as none are; the asked offset if nothing was looked at.
  std::int64_t next_offset = 0;
  std::size_t bytes = 0;
};

struct ReadLimits {
  std::size_t bytes_max = 1 << 20;
  // The first batch is returned whole even if it is larger than bytes_max.
  bool at_least_one = true;
  // Batches whose last offset is at or above are not returned (a high watermark).
  std::int64_t offset_max = INT64_MAX;
  // The range does not begin with a batch that only fills a gap, and ends before this offset. Such
  // a batch has neither records nor a producer; a restore makes them.
  std::int64_t skip_gaps_before = 0;
  // Its reads from the disk give way to the journal, and a follower keeps its page cache for it.
  bool for_consumer = false;
  // The consumer is near the end of the log, so its reads from the disk do not give way.
  bool is_recent = false;
};

// Appends to `range` the batches of `run` (whole batches, in order, checked) from the one that
// holds range.next_offset on, or the next one, as far as the limits allow. False: a limit stopped
// it.
bool TakeBatches(const Slice& run, const ReadLimits& limits, BatchRange& range);

class Tail {
 public:
  explicit Tail(TailCache& cache) : cache_(cache) {}
  ~Tail();
  Tail(const Tail&) = delete;
  Tail& operator=(const Tail&) = delete;

  // The next batch, pinned. `next_offset` is the one behind it.
  void Append(Slice batch, std::int64_t base_offset, std::int64_t next_offset);
  // Everything below `offset` is in segments now.
  void Unpin(std::int64_t offset);
  // The same, and nobody is expected to read it.
  void DropWritten(std::int64_t offset);
  bool was_read() const { return was_read_; }
  // A checked run that was read from a segment; it stays until a reader has passed it.
  void Insert(Slice run, std::int64_t base_offset, std::int64_t next_offset);
  // Unpinned runs with offsets in [base_offset, next_offset) go: the segments hold something else.
  void Forget(std::int64_t base_offset, std::int64_t next_offset);
  // Appends what lies in memory from range.next_offset on without a gap. False: a limit stopped it;
  // true: memory has no more, and range.next_offset is the end of the log or to be read from a
  // segment.
  bool Read(const ReadLimits& limits, BatchRange& range);
  void Clear();

 private:
  friend class TailCache;
  struct Pinned {
    Slice bytes;
    std::int64_t base_offset = 0;
    std::int64_t next_offset = 0;
    TailCache::Generation generation = 0;
  };
  struct Run {
    Slice bytes;
    std::int64_t next_offset = 0;
    TailCache::Generation generation = 0;
    TailCache::Victims::iterator place = {};
  };
  using Runs = std::map<std::int64_t, Run>;
  Pinned PopPinned();
  // The first pinned batch, or one copy of the first few below `offset` that need a copy.
  Pinned PopMerged(std::int64_t offset);
  void Keep(Runs::iterator before, std::int64_t base_offset, Run run);
  bool ReadUnpinned(const ReadLimits& limits, BatchRange& range);
  // The run that holds `offset`, or else the next one.
  Runs::iterator From(std::int64_t offset);
  Runs::iterator Erase(Runs::iterator run);

  TailCache& cache_;
  Runs runs_;             // not pinned, by base offset
  Queue<Pinned> pinned_;  // behind all of them
  bool was_read_ = false;
};

}  // namespace kronika::wal
