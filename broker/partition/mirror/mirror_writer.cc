// See mirror_writer.h.
#include "broker/partition/mirror/mirror_writer.h"

#include <fmt/core.h>

#include <algorithm>
#include <utility>

#include "wal/marker.h"
#include "wal/recompress.h"
#include "wal/record_builder.h"

namespace kronika::broker {
namespace {

constexpr std::size_t kCopiedUncommittedBytesMax = 4 << 20;
constexpr std::size_t kCopiedBatchesPerCallMax = 4096;  // keeps a turn of the loop short
constexpr std::size_t kMirrorStopTextBytesMax = 1000;
// Each 2^31 offsets of a gap take a segment.
constexpr std::int64_t kMirrorGapMax = std::int64_t{1} << 42;

// Kafka's compaction may leave a marker's header without its record, which ends no transaction.
bool IsCopiedAsGap(const wal::BatchHeader& header) {
  return header.record_count == 0 && (header.control() || !header.has_producer_id());
}

Result<wal::BatchHeader> ParseCopiedBatch(const Slice& batch) {
  const auto invalid = [](const char* why) { return Fail(ErrorCode::kCorruption, why); };
  const auto header = wal::ParseBatchHeader(batch.bytes());
  if (!header || header->magic != 2) return invalid("it is not in message format 2");
  if (header->total_bytes != batch.size() || header->record_count < 0 || header->base_offset < 0 ||
      header->last_offset_delta < 0 || header->base_offset > INT64_MAX / 2)
    return invalid("its length or offsets are invalid");
  if (IsCopiedAsGap(*header)) return *header;
  if (!header->has_known_codec()) return invalid("its compression type is unknown");
  if (header->transactional() && (header->producer_id < 0 || header->producer_epoch < 0))
    return invalid("it is transactional, but has no producer id or epoch");
  if (header->control() && !(header->transactional() && wal::ParseMarker(batch.bytes(), *header)))
    return invalid("it is a control batch, but not a transaction marker");
  return *header;
}

struct CopiedGap {
  std::size_t batch = 0;  // the position of the batch that proves it
  std::int64_t end = 0;   // 0: there is none
};

// Among batches that are to be copied from the offset `next` on.
CopiedGap FindLastGap(std::span<const Slice> batches, std::int64_t next) {
  CopiedGap out;
  for (std::size_t i = 0; i < batches.size(); ++i) {
    const auto header = ParseCopiedBatch(batches[i]);
    if (!header) break;
    const std::int64_t end = IsCopiedAsGap(*header) ? header->next_offset() : header->base_offset;
    if (end > next) out = {.batch = i, .end = end};
    next = std::max(next, header->next_offset());
  }
  return out;
}

std::unexpected<Error> MirrorCallIsOutdated() {
  return Fail(ErrorCode::kFenced, "the partition's leader, end offset or mirror state has changed");
}

}  // namespace

MirrorWriter::MirrorWriter(Parts parts) : parts_(std::move(parts)) {
  if (const MirrorPeriod* last = parts_.history.last()) proposed_ = *last;
}

MirrorPosition MirrorWriter::Position(std::uint32_t period) const {
  MirrorPosition out{.term = parts_.term,
                     .copied_end = parts_.appended_end,
                     .ended = parts_.history.ended_period() >= period,
                     .now_ms = parts_.group.AgreedWallMs()};
  const MirrorPeriod* applied = parts_.history.Find(period);
  if (applied != nullptr) out.copied_at_ms = applied->copied_at_ms;
  const MirrorPeriod* known = proposed_.number == period ? &proposed_ : applied;
  if (known != nullptr) out.behind_since_ms = known->behind_since_ms;
  // A reversed log is no first copy. Its last batch stands in for an unknown time of the switch
  // (M3).
  if (out.copied_at_ms < 0 && period == parts_.settings.period && parts_.settings.begins_at > 0) {
    out.copied_at_ms = parts_.producers.now_ms();
    if (out.behind_since_ms < 0) out.behind_since_ms = out.copied_at_ms;
  }
  if (known == nullptr) return out;
  if (known->phase != MirrorPhase::kCopying) out.copied_end = known->sealed_at;
  out.source_epoch = known->epochs.latest();
  out.lost_records = known->lost_records;
  out.stop = known->stop;
  out.stop_text = known->stop_text;
  return out;
}

std::vector<MirrorTransaction> MirrorWriter::Transactions(std::uint32_t period) const {
  const MirrorPeriod* applied = parts_.history.Find(period);
  if (applied != nullptr && applied->phase != MirrorPhase::kCopying) return applied->aborted;
  return OpenTransactionsOf(parts_.producers);
}

bool MirrorWriter::IsCurrent(std::uint32_t period) const {
  return period == parts_.settings.period && period >= proposed_.number;
}

bool MirrorWriter::TakesBatches() const {
  return !HasBegun() ||
         (proposed_.phase == MirrorPhase::kCopying && proposed_.stop == MirrorStop::kNone);
}

Result<std::size_t> MirrorWriter::Append(const MirrorAppend& append) {
  if (!IsCurrent(append.period) || !parts_.settings.mirroring || !TakesBatches() ||
      append.term != parts_.term || append.from != parts_.appended_end)
    return MirrorCallIsOutdated();
  Status status = AdvanceToSourceStart(append);
  if (status && append.behind_since_ms != proposed_.behind_since_ms) {
    status =
        ProposeEntry({ControlKind::kMirrorBehind, parts_.appended_end, append.behind_since_ms});
  }
  // So the caller learns of an obstacle before it fetches.
  if (status && append.batches.empty()) status = parts_.admit({});
  const std::size_t count = std::min(append.batches.size(), kCopiedBatchesPerCallMax);
  // Only the last gap counts (safety rule M4). If this call does not reach it, a later one does.
  const CopiedGap gap = FindLastGap(std::span(append.batches).first(count), parts_.appended_end);
  std::size_t taken = 0;
  while (status && taken < count) {
    if (taken == gap.batch && gap.end > proposed_.lost_to)
      status = ProposeEntry({ControlKind::kMirrorLost, gap.end, gap.end});
    if (status) status = CopyBatch(append.batches[taken]);
    if (status) ++taken;
  }
  if (status || status.error().code == ErrorCode::kBusy) return taken;
  if (status.error().code == ErrorCode::kNotLeader) return MirrorCallIsOutdated();
  return std::unexpected(std::move(status).error());
}

Status MirrorWriter::AdvanceToSourceStart(const MirrorAppend& append) {
  const std::int64_t end = parts_.appended_end;
  if (!HasBegun() && end != parts_.settings.begins_at) {
    return StopCopy(MirrorStop::kLocalTail,
                    fmt::format("the local log ends at offset {}, but the copy must begin at {}",
                                end, parts_.settings.begins_at));
  }
  std::int64_t first = append.source_log_start;
  if (!append.batches.empty()) {
    const auto header = ParseCopiedBatch(append.batches.front());
    first = header ? std::min(first, header->base_offset) : end;
  }
  first = std::max(first, end);
  if (first > INT64_MAX / 2)
    return StopCopy(MirrorStop::kInvalidBatch, "the source's log start offset is invalid");
  // What the source deleted before the first copy began is no loss.
  if (end > 0 && !HasBegun()) KRONIKA_TRY(ProposeEntry({ControlKind::kMirrorBegins, end}));
  if (HasBegun() && first > std::max(end, proposed_.lost_to))
    KRONIKA_TRY(ProposeEntry({ControlKind::kMirrorLost, first, end}));
  if (end == 0 && (!HasBegun() || first > 0 || append.source_log_start > proposed_.log_start)) {
    KRONIKA_TRY(ProposeEntry({ControlKind::kMirrorBegins, first, append.source_log_start}));
    parts_.appended_end = first;
  }
  return FillGap(first);
}

Status MirrorWriter::CopyBatch(Slice& batch) {
  const std::int64_t end = parts_.appended_end;
  const auto header = ParseCopiedBatch(batch);
  if (!header) {
    return StopCopy(MirrorStop::kInvalidBatch,
                    fmt::format("the source's next batch from offset {} cannot be copied: {}", end,
                                header.error().text));
  }
  if (header->next_offset() <= end) return {};
  if (header->base_offset < end && !IsCopiedAsGap(*header)) {
    return StopCopy(MirrorStop::kInvalidBatch,
                    fmt::format("the source's batch of offsets {} to {} overlaps the copy, which "
                                "ends at offset {}",
                                header->base_offset, header->last_offset(), end));
  }
  if (std::cmp_greater_equal(header->leader_epoch, proposed_.epoch_floor.value)) {
    return StopCopy(
        MirrorStop::kEpochTooHigh,
        fmt::format("the source's leader epoch {} has reached this mirror's limit of {}",
                    header->leader_epoch, proposed_.epoch_floor.value));
  }
  // The gap before a batch belongs to its epoch's entry: the source's earlier epoch may end inside
  // the gap, which would look like a lost tail (safety rule M2).
  const wal::EpochStart epoch{header->leader_epoch, std::max(header->base_offset, end)};
  if (epoch != proposed_.next_epoch &&
      std::max(epoch.epoch, proposed_.next_epoch.epoch) > proposed_.epochs.latest())
    KRONIKA_TRY(ProposeEntry({ControlKind::kMirrorEpoch, epoch.start_offset, epoch.epoch}));
  if (IsCopiedAsGap(*header)) return FillGap(header->next_offset());
  KRONIKA_TRY(FillGap(header->base_offset));
  return AdmitAndPropose(batch, *header);
}

// These batches have no timestamp, so that they do not change the age of their segment.
Status MirrorWriter::FillGap(std::int64_t to) {
  if (to - parts_.appended_end > kMirrorGapMax) {
    return StopCopy(MirrorStop::kInvalidBatch,
                    fmt::format("the source's gap from offset {} to {} is too wide to copy",
                                parts_.appended_end, to));
  }
  while (parts_.appended_end < to) {
    const auto offsets = std::min<std::int64_t>(to - parts_.appended_end, INT32_MAX);
    const wal::BatchHeader header{.base_offset = parts_.appended_end,
                                  .total_bytes = wal::kBatchHeaderBytes,
                                  .last_offset_delta = static_cast<std::int32_t>(offsets - 1)};
    KRONIKA_TRY(AdmitAndPropose(wal::MakeBatch(header, {}), header));
  }
  return {};
}

Status MirrorWriter::AdmitAndPropose(Slice batch, const wal::BatchHeader& header) {
  KRONIKA_TRY(parts_.admit(header));
  const raft::WriteAccount& account = parts_.group.account();
  // Only the batch's first byte must lie outside the reserve, or a large one might never fit.
  if (account.uncommitted_bytes() >= kCopiedUncommittedBytesMax || account.NeedsReserve(1))
    return Fail(ErrorCode::kBusy, "the mirror has used its share of the journal");
  KRONIKA_TRY(ProposeBatch(std::move(batch), header));
  proposed_.BeginNextEpoch();
  return {};
}

Status MirrorWriter::Stop(std::uint32_t period, MirrorStop cause, std::string text) {
  if (!IsCurrent(period)) return MirrorCallIsOutdated();
  if (!TakesBatches()) return {};
  text.resize(std::min(text.size(), kMirrorStopTextBytesMax));
  return ProposeEntry(
      {ControlKind::kMirrorStops, parts_.appended_end, std::to_underlying(cause), std::move(text)});
}

Status MirrorWriter::StopCopy(MirrorStop cause, std::string text) {
  KRONIKA_TRY(Stop(parts_.settings.period, cause, text));
  return Fail(ErrorCode::kFenced, std::move(text));
}

void MirrorWriter::End(std::uint32_t period, std::span<const metadata::ProducerIdRange> forgotten) {
  // Only the log knows of an orphaned period.
  if (period == std::max(parts_.settings.period, proposed_.number))
    IgnoreError(ProposeEnd(forgotten), "the caller repeats the call");
}

Status MirrorWriter::ProposeEnd(std::span<const metadata::ProducerIdRange> forgotten) {
  if (!HasBegun() || proposed_.phase == MirrorPhase::kCopying)
    KRONIKA_TRY(ProposeEntry({ControlKind::kMirrorSealed, parts_.appended_end}));
  // Only applied batches show which transactions are open.
  if (proposed_.phase == MirrorPhase::kEnded || parts_.applied_end() != parts_.appended_end)
    return {};
  for (const MirrorTransaction& open : OpenTransactionsOf(parts_.producers)) {
    const ProducerStanding producer = parts_.producers.StandingOf(open.producer_id, INT64_MAX);
    const auto fencing_epoch = static_cast<std::int16_t>(std::min(producer.epoch + 1, INT16_MAX));
    const Slice marker = wal::BuildTransactionMarker({.base_offset = parts_.appended_end,
                                                      .producer_id = open.producer_id,
                                                      .producer_epoch = fencing_epoch},
                                                     parts_.group.AgreedWallMs(), /*commit=*/false,
                                                     std::max(producer.coordinator_epoch, 0));
    KRONIKA_TRY(ProposeBatch(marker, *wal::ParseBatchHeader(marker.bytes())));
  }
  return ProposeEntry({.kind = ControlKind::kMirrorEnds,
                       .offset = parts_.appended_end,
                       .forgotten = {forgotten.begin(), forgotten.end()}});
}

Status MirrorWriter::ProposeBatch(Slice batch, const wal::BatchHeader& header) {
  wal::StampBatch(batch.mutable_bytes(), header.base_offset,
                  static_cast<std::int32_t>(parts_.term.value));
  auto index = parts_.group.Propose(raft::EntryType::kData, batch,
                                    wal::ExtendCrcOverBatch(0, batch.bytes()));
  if (!index) {
    // The caller will offer the same bytes again.
    wal::StampBatch(batch.mutable_bytes(), header.base_offset, header.leader_epoch);
    return std::unexpected(std::move(index).error());
  }
  parts_.appended_end = header.next_offset();
  return {};
}

Status MirrorWriter::ProposeEntry(MirrorEntry entry) {
  entry.period = std::max(parts_.settings.period, proposed_.number);
  entry.epoch_floor = HasBegun() ? proposed_.epoch_floor : parts_.settings.epoch_floor;
  // Followers with nearly full disks take a kControl and all before it. Only the end may ask that.
  const bool ends =
      entry.kind == ControlKind::kMirrorSealed || entry.kind == ControlKind::kMirrorEnds;
  KRONIKA_TRY(parts_.group.Propose(ends ? raft::EntryType::kControl : raft::EntryType::kBackup,
                                   EncodeMirrorEntry(entry)));
  proposed_.Apply(entry);
  return {};
}

}  // namespace kronika::broker
