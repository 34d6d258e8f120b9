// See write_behind.h.
#include "wal/log/write_behind.h"

#include <limits>
#include <utility>

#include "base/check.h"

namespace kronika::wal {
namespace {

// Kafka's segment.index.bytes of 10 MiB in entries of 12 bytes; a fuller index rolls the segment.
constexpr std::size_t kTimeIndexBytesMax = 10 << 20;

bool IsTooLateFor(const Segment& segment, const PendingBatch& batch, const LogOptions& options) {
  return batch.append_time_ms - segment.first_append_time_ms() > options.segment_ms;
}

}  // namespace

void WriteBehindQueue::Push(PendingBatch batch) {
  bytes_ += batch.bytes.size();
  batches_.push_back(std::move(batch));
}

std::size_t WriteBehindQueue::DurableBytes() const {
  if (!batches_.empty() && batches_.back().index <= durable_) return bytes_;
  std::size_t out = 0;
  for (const auto& batch : batches_) {
    if (batch.index > durable_) break;
    out += batch.bytes.size();
    if (out >= log_.options.chunk_bytes_min) break;
  }
  return out;
}

bool WriteBehindQueue::ChunkDue() const {
  if (batches_.empty()) return false;
  if (batches_.front().index > durable_) return false;
  return flush_to_ > log_.written_offset || DurableBytes() >= log_.options.chunk_bytes_min;
}

bool WriteBehindQueue::MustRoll() const {
  return log_.segments.empty() || MustRoll(batches_.front(), log_.segments.back()->bytes());
}

bool WriteBehindQueue::MustRoll(const PendingBatch& next, std::uint32_t position) const {
  Segment& last = *log_.segments.back();
  if (position == 0) return false;
  // All that it holds was deleted: it can go once it is not the last one.
  if (next.header.base_offset <= log_.log_start_offset) return true;
  const std::int64_t relative = next.header.last_offset() - last.base_offset();
  const std::size_t index_bytes = last.side(SegmentFile::kTimeIndex).written.bytes +
                                  last.side(SegmentFile::kTimeIndex).pending.size();
  return position + next.bytes.size() > log_.options.segment_bytes ||
         IsTooLateFor(last, next, log_.options) ||
         relative > std::numeric_limits<std::int32_t>::max() || index_bytes >= kTimeIndexBytesMax;
}

bool WriteBehindQueue::RollIsPending() const {
  const PendingBatch &first = batches_.front(), &last = batches_.back();
  if (log_.segments.empty())
    return last.append_time_ms - first.append_time_ms > log_.options.segment_ms;
  const Segment& open = *log_.segments.back();
  return MustRoll() || IsTooLateFor(open, last, log_.options) ||
         open.bytes() + bytes_ > log_.options.segment_bytes;
}

Slices WriteBehindQueue::NextChunk(const Segment& segment, std::int64_t end_offset) const {
  Slices batches;
  std::size_t bytes = 0;
  for (const auto& batch : batches_) {
    if (batch.index > durable_) break;
    const bool full = bytes + batch.bytes.size() > log_.options.chunk_bytes_max ||
                      segment.bytes() + bytes + batch.bytes.size() > log_.options.segment_bytes ||
                      batch.header.last_offset() - segment.base_offset() > INT32_MAX;
    const bool late = IsTooLateFor(segment, batch, log_.options);
    if (bytes > 0 && (full || late)) break;
    if (batch.header.base_offset >= end_offset) break;
    batches.push_back(batch.bytes);
    bytes += batch.bytes.size();
  }
  KRONIKA_CHECK(!batches.empty());
  return batches;
}

std::int64_t WriteBehindQueue::PopWritten(std::size_t count, Segment& segment) {
  std::int64_t next_offset = 0;
  for (; count > 0; --count, batches_.pop_front()) {
    bytes_ -= batches_.front().bytes.size();
    next_offset = batches_.front().header.next_offset();
    segment.SetLastAppendTime(batches_.front().append_time_ms);
  }
  return next_offset;
}

}  // namespace kronika::wal
