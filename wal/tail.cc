// See tail.h.
#include "wal/tail.h"

#include <algorithm>
#include <cstring>
#include <utility>

#include "base/check.h"

namespace kronika::wal {
namespace {

// A read parses the headers of a run from its beginning, and holds all of its block.
constexpr std::size_t kMergedRunBytesMax = 32 << 10;
constexpr std::size_t kGenerationsPerCache = 64;

}  // namespace

bool TakeBatches(const Slice& run, const ReadLimits& limits, BatchRange& range) {
  std::size_t begin = 0, end = 0;
  bool stopped = false;
  while (end < run.size()) {
    const auto header = ParseBatchHeader(run.bytes().subspan(end));
    KRONIKA_CHECK(header && header->total_bytes <= run.size() - end,
                  "runs hold whole checked batches");
    const bool skipped = range.bytes == 0 && header->record_count == 0 &&
                         !header->has_producer_id() &&
                         header->next_offset() < limits.skip_gaps_before;
    if (skipped) range.next_offset = std::max(range.next_offset, header->next_offset());
    if (header->next_offset() <= range.next_offset) {
      KRONIKA_CHECK(begin == end, "batches are contiguous");
      begin = end += header->total_bytes;
      continue;
    }
    const bool first = limits.at_least_one && range.bytes == 0;
    if (header->last_offset() >= limits.offset_max ||
        (!first && range.bytes + header->total_bytes > limits.bytes_max)) {
      stopped = true;
      break;
    }
    end += header->total_bytes;
    range.bytes += header->total_bytes;
    range.next_offset = header->next_offset();
  }
  if (end > begin) range.batches.push_back(run.Sub(begin, end - begin));
  return !stopped && range.bytes < limits.bytes_max;
}

TailCache::Generation TailCache::CountAppend(std::size_t bytes) {
  appended_bytes_ += bytes;
  return appended_bytes_ / std::max<std::size_t>(bytes_max_ / kGenerationsPerCache, 1);
}

void TailCache::Charge(const Slice& run) {
  const std::size_t block_bytes = run.block_size();
  if (run.size() == block_bytes || ++runs_in_block_[run.block_id()] == 1) bytes_ += block_bytes;
}

void TailCache::Discharge(const Slice& run) {
  const std::size_t block_bytes = run.block_size();
  if (run.size() != block_bytes) {
    const auto runs = runs_in_block_.find(run.block_id());
    if (--runs->second > 0) return;
    runs_in_block_.erase(runs);
  }
  bytes_ -= block_bytes;
}

std::size_t& TailCache::UnpinnedBytes(Generation generation) {
  return generation == kFromSegment ? from_segment_bytes_ : written_bytes_;
}

void TailCache::Shrink() {
  while (bytes_ > bytes_max_ && written_bytes_ + from_segment_bytes_ > bytes_max_ / 2) {
    const bool drops_written = written_bytes_ >= from_segment_bytes_;
    const Victim victim = (drops_written ? *victims_.begin() : *victims_.rbegin()).second.front();
    Tail::Runs& runs = victim.tail->runs_;
    const bool oldest = runs.begin()->first == victim.base_offset;  // the usual case
    victim.tail->Erase(oldest ? runs.begin() : runs.find(victim.base_offset));
  }
}

Tail::~Tail() {
  Clear();
}

void Tail::Clear() {
  for (auto run = runs_.begin(); run != runs_.end();) run = Erase(run);
  DropWritten(INT64_MAX);
}

Tail::Runs::iterator Tail::Erase(Runs::iterator run) {
  KRONIKA_CHECK(run != runs_.end());
  const Run& erased = run->second;
  cache_.Discharge(erased.bytes);
  cache_.UnpinnedBytes(erased.generation) -= erased.bytes.block_size();
  const auto victims = cache_.victims_.find(erased.generation);
  victims->second.erase(erased.place);
  if (victims->second.empty()) cache_.victims_.erase(victims);
  return runs_.erase(run);
}

Tail::Runs::iterator Tail::From(std::int64_t offset) {
  const auto next = runs_.upper_bound(offset);
  const bool held = next != runs_.begin() && std::prev(next)->second.next_offset > offset;
  return held ? std::prev(next) : next;
}

void Tail::Append(Slice batch, std::int64_t base_offset, std::int64_t next_offset) {
  KRONIKA_CHECK(pinned_.empty() ? From(base_offset) == runs_.end()
                                : base_offset >= pinned_.back().next_offset);
  cache_.Charge(batch);
  const TailCache::Generation generation = cache_.CountAppend(batch.size());
  pinned_.push_back({std::move(batch), base_offset, next_offset, generation});
  cache_.Shrink();
}

Tail::Pinned Tail::PopPinned() {
  Pinned batch = std::move(pinned_.front());
  pinned_.pop_front();
  cache_.Discharge(batch.bytes);
  return batch;
}

void Tail::Keep(Runs::iterator before, std::int64_t base_offset, Run run) {
  run.bytes = Detached(std::move(run.bytes));
  cache_.Charge(run.bytes);
  cache_.UnpinnedBytes(run.generation) += run.bytes.block_size();
  TailCache::Victims& victims = cache_.victims_[run.generation];
  run.place = victims.insert(victims.end(), {this, base_offset});
  runs_.emplace_hint(before, base_offset, std::move(run));
}

Tail::Pinned Tail::PopMerged(std::int64_t offset) {
  Pinned run{.bytes = {},
             .base_offset = pinned_.front().base_offset,
             .next_offset = pinned_.front().base_offset};
  std::size_t bytes = 0;
  for (const Pinned& batch : pinned_) {
    const bool needs_copy = batch.bytes.block_size() > 2 * batch.bytes.size();
    if (!needs_copy || batch.base_offset != run.next_offset || batch.next_offset > offset ||
        bytes + batch.bytes.size() > kMergedRunBytesMax)
      break;
    batch.bytes.Prefetch();
    bytes += batch.bytes.size();
    run.next_offset = batch.next_offset;
    run.generation = batch.generation;
  }
  if (bytes == 0) return PopPinned();
  run.bytes = Slice::Allocate(bytes);
  for (MutableBytes rest = run.bytes.mutable_bytes(); !rest.empty();) {
    const Slice batch = PopPinned().bytes;
    std::memcpy(rest.data(), batch.data(), batch.size());
    rest = rest.subspan(batch.size());
  }
  return run;
}

void Tail::Unpin(std::int64_t offset) {
  while (!pinned_.empty() && pinned_.front().next_offset <= offset) {
    Pinned run = PopMerged(offset);
    Keep(runs_.end(), run.base_offset, {std::move(run.bytes), run.next_offset, run.generation});
  }
  cache_.Shrink();
}

void Tail::DropWritten(std::int64_t offset) {
  while (!pinned_.empty() && pinned_.front().next_offset <= offset) PopPinned();
}

void Tail::Insert(Slice run, std::int64_t base_offset, std::int64_t next_offset) {
  if (!pinned_.empty() && pinned_.front().base_offset < next_offset) return;
  Forget(base_offset, next_offset);
  Keep(From(base_offset), base_offset, {std::move(run), next_offset, TailCache::kFromSegment});
  cache_.Shrink();
}

void Tail::Forget(std::int64_t base_offset, std::int64_t next_offset) {
  for (auto run = From(base_offset); run != runs_.end() && run->first < next_offset;)
    run = Erase(run);
}

bool Tail::ReadUnpinned(const ReadLimits& limits, BatchRange& range) {
  auto run = From(range.next_offset);
  while (run != runs_.end() && run->first <= range.next_offset &&
         range.next_offset < run->second.next_offset) {
    const bool from_segment = run->second.generation == TailCache::kFromSegment;
    if (from_segment) {
      TailCache::Victims& victims = cache_.victims_.rbegin()->second;
      victims.splice(victims.end(), victims, run->second.place);
    }
    if (!TakeBatches(run->second.bytes, limits, range)) return false;
    // Compaction may have taken what was at its end.
    range.next_offset = std::max(range.next_offset, run->second.next_offset);
    run = from_segment ? Erase(run) : std::next(run);
  }
  return true;
}

bool Tail::Read(const ReadLimits& limits, BatchRange& range) {
  was_read_ = true;
  const bool is_pinned = !pinned_.empty() && range.next_offset >= pinned_.front().base_offset;
  if (!is_pinned && !ReadUnpinned(limits, range)) return false;
  auto batch = std::ranges::upper_bound(pinned_, range.next_offset, {}, &Pinned::next_offset);
  for (; batch != pinned_.end() && batch->base_offset <= range.next_offset; ++batch) {
    if (!TakeBatches(batch->bytes, limits, range)) return false;
  }
  return true;
}

}  // namespace kronika::wal
