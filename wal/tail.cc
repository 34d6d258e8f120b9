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

void TailCache::Shrink() {
  while (bytes_ > bytes_max_ && !order_.empty()) {
    const Victim victim = order_.front();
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
  cache_.bytes_ -= run->second.bytes.block_size();
  cache_.order_.erase(run->second.place);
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
  const std::size_t charge = batch.block_size();
  cache_.bytes_ += charge;
  cache_.pinned_bytes_ += charge;
  pinned_.push_back({std::move(batch), base_offset, next_offset, charge});
  cache_.Shrink();
}

Tail::Pinned Tail::PopPinned() {
  Pinned batch = std::move(pinned_.front());
  pinned_.pop_front();
  cache_.bytes_ -= batch.charge;
  cache_.pinned_bytes_ -= batch.charge;
  return batch;
}

void Tail::Keep(Runs::iterator before, std::int64_t base_offset, Run run) {
  run.bytes = Detached(std::move(run.bytes));
  cache_.bytes_ += run.bytes.block_size();
  run.place = cache_.order_.insert(cache_.order_.end(), {this, base_offset});
  runs_.emplace_hint(before, base_offset, std::move(run));
}

Tail::Pinned Tail::PopMerged(std::int64_t offset) {
  Pinned run{.bytes = {},
             .base_offset = pinned_.front().base_offset,
             .next_offset = pinned_.front().base_offset};
  std::size_t bytes = 0;
  for (const Pinned& batch : pinned_) {
    const bool needs_copy = batch.charge > 2 * batch.bytes.size();
    if (!needs_copy || batch.base_offset != run.next_offset || batch.next_offset > offset ||
        bytes + batch.bytes.size() > kMergedRunBytesMax)
      break;
    batch.bytes.Prefetch();
    bytes += batch.bytes.size();
    run.next_offset = batch.next_offset;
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
    Keep(runs_.end(), run.base_offset, {std::move(run.bytes), run.next_offset});
  }
  cache_.Shrink();
}

void Tail::DropWritten(std::int64_t offset) {
  while (!pinned_.empty() && pinned_.front().next_offset <= offset) PopPinned();
}

void Tail::Insert(Slice run, std::int64_t base_offset, std::int64_t next_offset) {
  if (!pinned_.empty() && pinned_.front().base_offset < next_offset) return;
  Forget(base_offset, next_offset);
  Keep(From(base_offset), base_offset, {std::move(run), next_offset, /*from_segment=*/true});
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
    cache_.order_.splice(cache_.order_.end(), cache_.order_, run->second.place);
    if (!TakeBatches(run->second.bytes, limits, range)) return false;
    // Compaction may have taken what was at its end.
    range.next_offset = std::max(range.next_offset, run->second.next_offset);
    run = run->second.from_segment ? Erase(run) : std::next(run);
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
