// See extent_builder.h.
#include "wal/remote/extent_builder.h"

#include <algorithm>
#include <utility>

namespace kronika::wal {
namespace {

// It keeps trailers small enough for their cache.
constexpr std::size_t kAbortedPerExtent = 10'000;

}  // namespace

ExtentBuilder::ExtentBuilder(const Catalog& before, Extent extent)
    : trailer_{before, std::move(extent)} {
  const bool continues = trailer_.extent.chain == before.chain;
  Span& span = trailer_.extent.span;
  trailer_.extent.sequence = before.sequence;
  span.base_offset = span.end_offset = continues ? before.end_offset() : before.start_offset;
  span.position = span.end_position = continues ? before.end_position() : 0;
  if (!continues) return;
  for (const UnendedTransaction& each : before.unended) unended_[each.producer_id] = each;
}

bool ExtentBuilder::IsFull(std::uint64_t bytes_max) const {
  return extent().span.bytes() >= bytes_max || aborted_.size() >= kAbortedPerExtent;
}

void ExtentBuilder::Add(const BatchRange& range, const AbortedIndex& aborted) {
  Span& span = trailer_.extent.span;
  std::vector<Chunk>& chunks = trailer_.chunks;
  if (range.bytes > 0 && (chunks.empty() || chunks.back().length >= kRemoteChunkBytes)) {
    chunks.push_back({.position = static_cast<std::uint32_t>(span.bytes()),
                      .base_offset = chunks.empty() ? span.base_offset : span.end_offset});
  }
  for (const Slice& run : range.batches) AddRun(run);
  for (const AbortedTransaction& each : aborted.Overlapping(span.end_offset, range.next_offset)) {
    aborted_[each.marker_offset] = each;
  }
  span.end_offset = range.next_offset;
}

void ExtentBuilder::AddRun(const Slice& run) {
  Chunk& chunk = trailer_.chunks.back();
  for (Bytes rest = run.bytes(); !rest.empty();) {
    const BatchHeader header = *ParseBatchHeader(rest);
    chunk.data_crc = ExtendCrcOverBatch(chunk.data_crc, rest.first(header.total_bytes));
    chunk.max_timestamp = std::max(chunk.max_timestamp, header.max_timestamp);
    if (header.transactional()) NoteTransaction(header);
    rest = rest.subspan(header.total_bytes);
  }
  chunk.length += static_cast<std::uint32_t>(run.size());
  Span& span = trailer_.extent.span;
  span.end_position += run.size();
  span.max_timestamp = std::max(span.max_timestamp, chunk.max_timestamp);
  body_.push_back(Detached(run));
}

void ExtentBuilder::NoteTransaction(const BatchHeader& header) {
  if (header.control()) {
    unended_.erase(header.producer_id);
  } else if (header.record_count > 0) {
    unended_.try_emplace(header.producer_id, header.producer_id, header.producer_epoch,
                         header.base_offset);
  }
}

Slices ExtentBuilder::Finish(const LogFacts& log) {
  Extent& extent = trailer_.extent;
  const std::int64_t latest = log.last_append_time_ms > 0 ? log.last_append_time_ms : INT64_MAX;
  const std::int64_t claimed = extent.span.max_timestamp;
  extent.span.youngest_ms = claimed == kNoTimestamp ? latest : std::min(claimed, latest);
  // A new chain takes the place of the old one only when it has come as far.
  const Catalog& before = trailer_.before;
  extent.compacted_to =
      std::max(before.compacted_to, extent.chain == before.chain ? 0 : before.end_offset());
  const bool was_compacted = extent.kind == ChainKind::kBackup || before.kind == ChainKind::kBackup;
  if (was_compacted && log.compacted_to > extent.span.base_offset)
    extent.compacted_to = std::max(extent.compacted_to, log.compacted_to);
  for (const auto& [id, each] : unended_) extent.unended.push_back(each);
  for (const auto& [marker, each] : aborted_) trailer_.aborted.Add(each);
  body_.push_back(Slice::CopyOf(SealTrailer(trailer_)));
  return std::move(body_);
}

}  // namespace kronika::wal
