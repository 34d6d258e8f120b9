// WriteBehindQueue: the committed batches that are not in a segment yet. It decides when a chunk of
// them is written, where that chunk ends, and when the log rolls a segment.
//
// Used from the partition's loop; does no I/O.
// A chunk is one write of whole batches. It ends at chunk_bytes_max, at the end of a segment, at
// what is durable in the journal, and at the offset of a checkpoint, so that a manifest never cuts
// a chunk. Which segment a batch belongs to does not depend on when it is written.
#pragma once

#include <algorithm>

#include "base/queue.h"
#include "wal/log/local_log.h"

namespace kronika::wal {

struct PendingBatch {
  Slice bytes;
  BatchHeader header;
  Index index;
  std::int64_t append_time_ms = 0;
  Instant since;
};

class WriteBehindQueue {
 public:
  explicit WriteBehindQueue(const LocalLog& log) : log_(log), durable_(log.identity.applied) {}

  void Push(PendingBatch batch);
  void SetDurable(Index index) { durable_ = index; }
  // What lies below `offset` is due at once, however little it is.
  void FlushTo(std::int64_t offset) { flush_to_ = std::max(flush_to_, offset); }
  bool ChunkDue() const;
  // Whether the last segment cannot take `next` at that position.
  bool MustRoll(const PendingBatch& next, std::uint32_t position) const;

  // The next four need a queue that is not empty. MustRoll: the first batch begins a segment.
  bool MustRoll() const;
  // Whether one of the batches ends a segment.
  bool RollIsPending() const;
  // Of batches that begin below `end_offset`.
  Slices NextChunk(const Segment& segment, std::int64_t end_offset) const;
  // The first `count` batches were written to `segment`. Returns the offset behind them.
  std::int64_t PopWritten(std::size_t count, Segment& segment);

  const Queue<PendingBatch>& batches() const { return batches_; }
  bool empty() const { return batches_.empty(); }
  std::size_t bytes() const { return bytes_; }
  Index durable() const { return durable_; }

 private:
  std::size_t DurableBytes() const;

  const LocalLog& log_;
  Queue<PendingBatch> batches_;
  std::size_t bytes_ = 0;
  Index durable_;
  std::int64_t flush_to_ = 0;
};

}  // namespace kronika::wal
