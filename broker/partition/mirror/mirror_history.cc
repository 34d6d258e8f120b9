// See mirror_history.h.
#include "broker/partition/mirror/mirror_history.h"

#include <algorithm>
#include <utility>

#include "base/bytes.h"

namespace kronika::broker {
namespace {

constexpr std::uint8_t kMirrorHistoryVersion = 1;

void PutMirrorPeriod(LeWriter& out, const MirrorPeriod& period) {
  out.Int(period.number).Int(period.epoch_floor.value).Int(std::to_underlying(period.phase));
  out.Int(period.log_start).Int(period.sealed_at).Int(period.copied_at_ms);
  out.Int(period.behind_since_ms).Int(period.lost_records).Int(period.lost_to);
  out.Int(std::to_underlying(period.stop)).Blob(period.stop_text);
  out.Int(period.next_epoch.epoch).Int(period.next_epoch.start_offset);
  out.Int(static_cast<std::uint32_t>(period.epochs.starts().size()));
  for (const auto& [epoch, offset] : period.epochs.starts()) out.Int(epoch).Int(offset);
  out.Int(static_cast<std::uint32_t>(period.aborted.size()));
  for (const auto& [producer_id, offset] : period.aborted) out.Int(producer_id).Int(offset);
}

MirrorPeriod GetMirrorPeriod(LeReader& in) {
  MirrorPeriod out;
  out.number = in.Int<std::uint32_t>();
  out.epoch_floor.value = in.Int<std::uint64_t>();
  out.phase = MirrorPhase{in.Int<std::uint8_t>()};
  for (std::int64_t* field : {&out.log_start, &out.sealed_at, &out.copied_at_ms,
                              &out.behind_since_ms, &out.lost_records, &out.lost_to})
    *field = in.Int<std::int64_t>();
  out.stop = MirrorStop{in.Int<std::uint8_t>()};
  out.stop_text = AsText(in.Blob());
  out.next_epoch = {in.Int<std::int32_t>(), in.Int<std::int64_t>()};
  for (auto left = in.Int<std::uint32_t>(); left > 0 && in.ok(); --left) {
    const auto epoch = in.Int<std::int32_t>();
    out.epochs.Begin(epoch, in.Int<std::int64_t>());
  }
  for (auto left = in.Int<std::uint32_t>(); left > 0 && in.ok(); --left)
    out.aborted.push_back({in.Int<std::int64_t>(), in.Int<std::int64_t>()});
  return out;
}

// After a reversal, this cluster's earlier terms lie below the floor too, and below the source's.
bool IsEpochOfSource(std::int32_t epoch, const MirrorPeriod& period, const wal::LeaderEpochs& own) {
  if (epoch < 0 || std::cmp_greater(epoch, period.epoch_floor.value)) return false;
  const auto& copied = period.epochs.starts();
  if (!copied.empty() && epoch >= copied.front().epoch) return true;
  const auto next = std::ranges::lower_bound(own.starts(), epoch, {}, &wal::EpochStart::epoch);
  return next == own.starts().end() || std::cmp_greater(next->epoch, period.epoch_floor.value);
}

std::optional<wal::EpochEnd> EndOfSourceEpoch(std::int32_t epoch, const MirrorPeriod& period,
                                              std::int64_t log_end) {
  const bool copying = period.phase == MirrorPhase::kCopying;
  const std::int64_t end = copying ? log_end : period.sealed_at;
  const std::int32_t latest = period.epochs.latest();
  if (epoch < latest) {
    const wal::EpochEnd found = period.epochs.EndOf(epoch, end);
    if (found.end_offset <= end) return found;
  }
  if (copying) return std::nullopt;
  return wal::EpochEnd{latest < 0 ? epoch : std::min(epoch, latest), end};
}

}  // namespace

Slice EncodeMirrorEntry(const MirrorEntry& entry) {
  LeWriter body;
  body.Int(entry.period).Int(entry.epoch_floor.value).Int(entry.value).Blob(entry.text);
  for (const auto& [first, end] : entry.forgotten) body.Int(first).Int(end);
  return Encode(ControlEntry{entry.kind, entry.offset, AsBytes(body.out())});
}

Result<MirrorEntry> DecodeMirrorEntry(const ControlEntry& control) {
  LeReader in(control.body);
  MirrorEntry out{.kind = control.kind, .offset = control.offset};
  out.period = in.Int<std::uint32_t>();
  out.epoch_floor.value = in.Int<std::uint64_t>();
  out.value = in.Int<std::int64_t>();
  out.text = AsText(in.Blob());
  while (in.ok() && in.left() > 0)
    out.forgotten.push_back({in.Int<std::int64_t>(), in.Int<std::int64_t>()});
  if (in.ok() && out.period > 0) return out;
  return Fail(ErrorCode::kCorruption, "a mirror's control entry is malformed");
}

void MirrorPeriod::Apply(const MirrorEntry& entry) {
  if (entry.period != number)
    *this = MirrorPeriod{.number = entry.period, .epoch_floor = entry.epoch_floor};
  if (entry.kind == ControlKind::kMirrorBegins) {
    log_start = entry.value;
  } else if (entry.kind == ControlKind::kMirrorEpoch) {
    next_epoch = {static_cast<std::int32_t>(entry.value), entry.offset};
  } else if (entry.kind == ControlKind::kMirrorLost) {
    lost_records += entry.offset - std::max(entry.value, lost_to);
    lost_to = entry.offset;
  } else if (entry.kind == ControlKind::kMirrorBehind) {
    behind_since_ms = entry.value;
  } else if (entry.kind == ControlKind::kMirrorStops) {
    stop = static_cast<MirrorStop>(entry.value);
    stop_text = entry.text;
  } else if (entry.kind == ControlKind::kMirrorSealed) {
    phase = MirrorPhase::kSealed;
    sealed_at = entry.offset;
  } else if (entry.kind == ControlKind::kMirrorEnds) {
    phase = MirrorPhase::kEnded;
  }
}

std::vector<MirrorTransaction> OpenTransactionsOf(const ProducerState& producers) {
  std::vector<MirrorTransaction> out;
  if (!producers.first_unstable_offset()) return out;
  for (const ActiveProducer& producer : producers.Active(/*expiration_ms=*/0)) {
    if (producer.transaction_first_offset >= 0)
      out.push_back({producer.id, producer.transaction_first_offset});
  }
  return out;
}

Status MirrorHistory::Apply(const MirrorEntry& entry, ProducerState& producers) {
  if (entry.period <= ended_period())
    return Fail(ErrorCode::kCorruption, "the entry belongs to a mirror that has ended");
  if (periods_.empty() || periods_.back().number < entry.period) {
    for (MirrorPeriod& earlier : periods_) {
      if (std::exchange(earlier.phase, MirrorPhase::kEnded) == MirrorPhase::kCopying)
        earlier.sealed_at = entry.offset;
    }
    periods_.emplace_back();
  }
  periods_.back().Apply(entry);
  if (entry.kind == ControlKind::kMirrorSealed)
    periods_.back().aborted = OpenTransactionsOf(producers);
  if (entry.kind != ControlKind::kMirrorEnds) return {};
  for (const auto& [first, end] : entry.forgotten) producers.ForgetIdleBetween(first, end);
  // The source's coordinator epochs would fence the markers of this cluster's coordinators.
  producers.ForgetCoordinatorEpochs();
  return {};
}

std::optional<std::int64_t> MirrorHistory::ApplyBatch(const wal::BatchHeader& batch,
                                                      std::int64_t append_time_ms) {
  if (periods_.empty() || periods_.back().phase != MirrorPhase::kCopying) return std::nullopt;
  MirrorPeriod& period = periods_.back();
  period.BeginNextEpoch();
  period.copied_at_ms = append_time_ms;
  if (period.log_start <= batch.base_offset || period.log_start > batch.next_offset())
    return std::nullopt;
  return period.log_start;
}

void MirrorHistory::Trim(std::int64_t log_start) {
  for (MirrorPeriod& period : periods_) period.epochs.CutFront(log_start);
}

const MirrorPeriod* MirrorHistory::Find(std::uint32_t period) const {
  const auto found = std::ranges::find(periods_, period, &MirrorPeriod::number);
  return found == periods_.end() ? nullptr : &*found;
}

std::uint32_t MirrorHistory::ended_period() const {
  if (periods_.empty()) return 0;
  return periods_.back().number - (periods_.back().phase == MirrorPhase::kEnded ? 0 : 1);
}

bool MirrorHistory::MayFollowGap(const wal::BatchHeader& batch,
                                 const ProducerStanding& producer) const {
  const bool is_ahead =
      batch.producer_epoch > producer.epoch || batch.base_sequence > producer.last_sequence;
  return is_ahead && producer.last_offset >= 0 && !producer.in_transaction &&
         std::ranges::any_of(periods_, [&](const MirrorPeriod& period) {
           // A gap is noted before it is filled, so the copy may have ended below `lost_to`.
           return producer.last_offset < std::min(period.lost_to, period.sealed_at);
         });
}

// A period that an outdated image lacks has at least that image's floor. A recovery raises the
// floor above all terms that survive.
bool MirrorHistory::IsOrphaned(const metadata::MirrorSettings& settings, Term cluster_floor) const {
  const MirrorPeriod* period = last();
  return period != nullptr && period->phase != MirrorPhase::kEnded &&
         period->number > settings.period && period->epoch_floor < cluster_floor;
}

std::optional<wal::EpochEnd> MirrorHistory::EndOfEpoch(
    std::int32_t epoch, const wal::LeaderEpochs& own, std::int64_t log_end,
    const metadata::MirrorSettings& settings) const {
  for (const MirrorPeriod& period : periods_) {
    if (IsEpochOfSource(epoch, period, own)) return EndOfSourceEpoch(epoch, period, log_end);
  }
  if (IsOpen(settings) && IsEpochOfSource(epoch, {.epoch_floor = settings.epoch_floor}, own))
    return std::nullopt;
  return own.EndOf(epoch, log_end);
}

std::string MirrorHistory::Encode() const {
  if (periods_.empty()) return {};
  LeWriter out;
  out.Int(kMirrorHistoryVersion).Int(static_cast<std::uint32_t>(periods_.size()));
  for (const MirrorPeriod& period : periods_) PutMirrorPeriod(out, period);
  return out.Take();
}

Result<MirrorHistory> MirrorHistory::Decode(Bytes bytes) {
  MirrorHistory out;
  if (bytes.empty()) return out;
  LeReader in(bytes);
  if (in.Int<std::uint8_t>() != kMirrorHistoryVersion)
    return Fail(ErrorCode::kUnsupported, "unknown version", "mirror state");
  std::uint32_t previous = 0;
  for (auto left = in.Int<std::uint32_t>(); left > 0 && in.ok(); --left) {
    const MirrorPeriod& period = out.periods_.emplace_back(GetMirrorPeriod(in));
    if (std::exchange(previous, period.number) >= period.number ||
        period.phase > MirrorPhase::kEnded)
      return Fail(ErrorCode::kCorruption, "a period is invalid", "mirror state");
  }
  if (in.ok() && in.left() == 0) return out;
  return Fail(ErrorCode::kCorruption, "the fields do not match the size of the data",
              "mirror state");
}

}  // namespace kronika::broker
