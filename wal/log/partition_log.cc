// See partition_log.h.
#include "wal/log/partition_log.h"

#include <algorithm>
#include <ranges>
#include <utility>

#include "base/check.h"
#include "wal/log/early_removal.h"
#include "wal/log/find_timestamp.h"
#include "wal/log/log_core.h"

namespace kronika::wal {

PartitionLog::PartitionLog(LogEnvironment environment, LogOptions options, Manifest manifest)
    : core_(std::make_shared<LogCore>(environment, options, std::move(manifest))) {}

PartitionLog::~PartitionLog() {
  if (!core_->closed) core_->Shut();
}

Status PartitionLog::Append(Slice batch, Index index, std::int64_t append_time_ms) {
  LogCore& core = *core_;
  KRONIKA_CHECK(index > core.last_index, "entries are applied in order, once");
  KRONIKA_ASSIGN(const auto header, ParseBatchHeader(batch.bytes()));
  if (header.total_bytes != batch.size() || header.last_offset_delta < 0 || header.magic != 2) {
    return Fail(ErrorCode::kCorruption, "an entry is not one record batch",
                core.identity.directory);
  }
  if (header.base_offset != core.end_offset) {
    return Fail(ErrorCode::kCorruption,
                "a batch has offset " + std::to_string(header.base_offset) + " instead of " +
                    std::to_string(core.end_offset),
                core.identity.directory);
  }
  core.last_index = index;
  core.last_append_time_ms = append_time_ms;
  core.end_offset = header.next_offset();
  core.tail.Append(batch, header.base_offset, core.end_offset);
  if (core.ahead) core.ahead->OnApplied(header);
  core.pending.Push({std::move(batch), header, index, append_time_ms, core.environment.loop.Now()});
  core.Pump();
  return {};
}

void PartitionLog::AddAborted(const AbortedTransaction& aborted) {
  core_->identity.aborted.Add(aborted);
}

void PartitionLog::SkipTo(std::int64_t offset) {
  LogCore& core = *core_;
  KRONIKA_CHECK(offset >= core.end_offset);
  core.end_offset = offset;
  core.sparse_appends = true;
  if (!core.segments.empty()) core.segments.back()->MarkSparse();
  if (core.pending.empty()) core.written_offset = offset;
}

void PartitionLog::SkipEmptyTo(std::int64_t offset) {
  KRONIKA_CHECK(core_->end_offset == 0 && offset >= 0);
  core_->end_offset = core_->written_offset = offset;
}

void PartitionLog::BeginEpoch(std::int32_t epoch) {
  core_->epochs.Begin(epoch, core_->end_offset);
  if (!core_->ahead) return;
  core_->ahead->OnEpochApplied(epoch);
  core_->Pump();
}

void PartitionLog::SetDurable(Index index) {
  if (index <= core_->pending.durable()) return;
  core_->pending.SetDurable(index);
  core_->Pump();
}

void PartitionLog::SetLogStart(std::int64_t offset) {
  core_->epochs.CutFront(offset);
  SetLocalStart(offset);
}

void PartitionLog::SetOptions(LogOptions options) {
  core_->options = options;
}

void PartitionLog::ExpectReads(bool expected) {
  if (std::exchange(core_->expects_reads, expected) != expected) core_->has_consumers = false;
}

std::int64_t PartitionLog::log_start_offset() const {
  return core_->log_start_offset;
}
std::int64_t PartitionLog::end_offset() const {
  return core_->end_offset;
}
std::int64_t PartitionLog::written_offset() const {
  return core_->written_offset;
}
const LeaderEpochs& PartitionLog::epochs() const {
  return core_->epochs;
}
const AbortedIndex& PartitionLog::aborted() const {
  return core_->identity.aborted;
}
std::uint32_t PartitionLog::aborted_removals() const {
  return core_->aborted_removals;
}
const std::optional<Error>& PartitionLog::failure() const {
  return core_->failure;
}
std::size_t PartitionLog::pending_bytes() const {
  return core_->pending.bytes();
}
std::size_t PartitionLog::segment_count() const {
  return core_->segments.size();
}

std::uint64_t PartitionLog::bytes() const {
  std::uint64_t out = core_->pending.bytes();
  for (const auto& segment : core_->segments) out += segment->bytes();
  return out;
}

bool PartitionLog::ReadFromMemory(const ReadLimits& limits, BatchRange& range) {
  if (limits.for_consumer) core_->has_consumers = true;
  return core_->tail.Read(limits, range);
}

void PartitionLog::Read(std::int64_t offset, ReadLimits limits, Done<BatchRange> done) {
  core_->Read(offset, limits, std::move(done));
}

void PartitionLog::FindTimestamp(std::int64_t at_least,
                                 Done<std::optional<OffsetAndTimestamp>> done) {
  SearchTimestamp(core_, at_least, std::move(done));
}

void PartitionLog::FindLargestTimestamp(Done<OffsetAndTimestamp> done) {
  SearchLargestTimestamp(core_, std::move(done));
}

void PartitionLog::WhenPendingBelow(std::size_t bytes, Done<void> done) {
  core_->drain_waiters.push_back({bytes, std::move(done)});
  if (bytes == 0) core_->pending.FlushTo(core_->end_offset);
  core_->environment.loop.Post([core = core_] {
    core->Pump();
    core->WakeDrained();
  });
}

// Batches that wait to be written belong to the last segment, or will make the first one.
Expiry PartitionLog::PlanExpiry(const RetentionRules& rules, std::int64_t now_ms) const {
  auto segments = core_->Facts();
  if (!core_->pending.empty()) {
    const PendingBatch& first = core_->pending.batches().front();
    if (segments.empty()) {
      segments.push_back(
          {.base_offset = first.header.base_offset, .first_append_time_ms = first.append_time_ms});
    }
    SegmentFacts& last = segments.back();
    last.end_offset = core_->end_offset;
    last.bytes += static_cast<std::uint32_t>(core_->pending.bytes());
    for (const PendingBatch& batch : core_->pending.batches())
      last.max_timestamp = std::max(last.max_timestamp, batch.header.max_timestamp);
  }
  return wal::PlanExpiry(segments, core_->last_append_time_ms, rules, now_ms);
}

void PartitionLog::WriteAged() {
  LogCore& core = *core_;
  if (core.pending.empty()) return;
  const Duration waited = core.environment.loop.Now() - core.pending.batches().front().since;
  if (waited < core.options.chunk_age && !core.pending.RollIsPending()) return;
  core.pending.FlushTo(core.end_offset);
  core.Pump();
}

void PartitionLog::Checkpoint(CheckpointState state, Done<Manifest> done) {
  core_->Checkpoint(std::move(state), LastSegment::kGrows, std::move(done));
}

CleaningPlan PartitionLog::PlanCompaction(const CompactionRules& rules, std::int64_t now_ms) const {
  const std::int64_t from = std::max(core_->identity.cleaned_to, core_->log_start_offset);
  auto plan = PlanCleaning(core_->Facts(), from, rules, now_ms);
  const auto damaged = [](const auto& segment) { return segment->damage() != nullptr; };
  plan.due = plan.due && !core_->StreamsOpen() && std::ranges::none_of(core_->segments, damaged);
  return plan;
}

void PartitionLog::Compact(CompactionTask task, Done<CompactionOutcome> done) {
  StartCompaction(core_, std::move(task), std::move(done));
}

void PartitionLog::SettleCompacted() {
  core_->TrimFront();
  core_->SettleReplaced();
}

bool PartitionLog::compacting() const {
  return core_->compacting || !core_->replaced.empty();
}

bool PartitionLog::awaits_durable() const {
  return !core_->compacting && !core_->replaced.empty() && !core_->replaced.runs().back().durable;
}

Thunk PartitionLog::ReplacedSoFar() {
  return [log = std::weak_ptr(core_), last = core_->replaced.last()] {
    if (const auto core = log.lock()) core->ReplacedAreDurable(last);
  };
}

void PartitionLog::Close(Done<void> done) {
  core_->close = std::move(done);
  core_->closing = true;
  // Operations under way end first (invariant of Close).
  core_->environment.loop.Post([core = core_] {
    if (!core->busy && !core->closed) core->Idle();
  });
}

WeakLog PartitionLog::Weak() const {
  WeakLog out;
  out.core_ = core_;
  return out;
}

LogBounds PartitionLog::bounds() const {
  const LogCore& core = *core_;
  std::int64_t first =
      core.segments.empty() ? core.written_offset : core.segments.front()->base_offset();
  // What a full disk has freed early cannot be read, and is no corruption.
  for (const auto& segment : core.segments) {
    if (segment->base_offset() >= core.log_start_offset) break;
    if (segment->removal().hole_bytes > 0 || segment->is_abandoned())
      first = core.EndOfSegment(*segment);
  }
  return {.first = first,
          .start = core.log_start_offset,
          .end = core.end_offset,
          .dense_from = core.dense_from,
          .compacted_to = core.compacted_to,
          .removal_horizon = core.identity.removal_horizon};
}

std::int64_t PartitionLog::EndOfSegmentAt(std::int64_t offset) const {
  const LogCore& core = *core_;
  if (core.segments.empty()) return core.end_offset;
  const std::size_t next = core.SegmentOf(offset) + 1;
  return next < core.segments.size() ? core.segments[next]->base_offset() : core.end_offset;
}

void PartitionLog::SetLocalStart(std::int64_t offset) {
  LogCore& core = *core_;
  if (offset <= core.log_start_offset) return;
  KRONIKA_CHECK(offset <= core.end_offset);
  core.log_start_offset = offset;
  core.TrimFront();
}

std::uint64_t PartitionLog::BytesFrom(std::int64_t offset) const {
  const LogCore& core = *core_;
  if (offset >= core.end_offset) return 0;
  std::uint64_t out = core.pending.bytes();
  for (const PendingBatch& batch : core.pending.batches()) {
    if (batch.header.base_offset >= offset) break;
    out -= batch.bytes.size();
  }
  for (const auto& segment : std::views::reverse(core.segments)) {
    if (segment->base_offset() >= offset) {
      out += segment->bytes();
      continue;
    }
    if (!segment->chunks_loaded()) break;
    const auto next = std::ranges::lower_bound(segment->chunks(), offset, {}, &Chunk::base_offset);
    if (next != segment->chunks().end()) out += segment->bytes() - next->position;
    break;
  }
  return out;
}

std::int64_t PartitionLog::last_append_time_ms() const {
  return core_->last_append_time_ms;
}

std::uint32_t PartitionLog::removals() const {
  return core_->removals;
}

Thunk PartitionLog::OnManifestStored() {
  const auto& segments = core_->segments;
  if (segments.empty()) return nullptr;
  const std::int64_t base = segments.back()->base_offset();
  const std::uint32_t bytes = segments.back()->bytes();
  if (base <= core_->stored_last_base && bytes <= segments.back()->removal().stored_bytes)
    return nullptr;
  return [weak = std::weak_ptr(core_), last = std::weak_ptr(segments.back()), base, bytes] {
    if (const auto segment = last.lock()) {
      segment->removal().was_stored = true;
      segment->removal().stored_bytes = std::max(segment->removal().stored_bytes, bytes);
    }
    if (const auto core = weak.lock())
      core->stored_last_base = std::max(core->stored_last_base, base);
  };
}

std::uint64_t PartitionLog::RemoveDeletedEarly(std::int64_t offset) {
  return RemoveSegmentsEarly(core_, offset);
}

bool PartitionLog::HasWrittenAhead() const {
  return core_->ahead && !core_->ahead->empty();
}

AheadAnswer AheadWrites::Write(AheadRequest request, Done<RunReferences> done) {
  LogCore& core = *core_;
  if (core.closed || core.close || core.failure) return AheadAnswer::kRefused;
  const AheadAnswer answer = core.MakeAhead().Request(std::move(request), std::move(done));
  core.Pump();
  return answer;
}

Thunk AheadWrites::OnLastSegmentStored() {
  return [weak = std::weak_ptr(core_), last = std::weak_ptr(core_->segments.back())] {
    if (const auto core = weak.lock()) core->MakeAhead().SetStored(last);
  };
}

void AheadWrites::Restore(WrittenAhead written) {
  if (!written.empty()) core_->MakeAhead().Restore(std::move(written));
}

void AheadWrites::DropUnapplied() {
  core_->MakeAhead().DropUnapplied();
  core_->Pump();
}

}  // namespace kronika::wal
