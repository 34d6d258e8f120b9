// See share_state.h.
#include "broker/share/share_state.h"

#include <algorithm>

#include "base/bytes.h"
#include "base/planted.h"

namespace kronika::broker {
namespace {

constexpr std::uint8_t kShareFormat = 1;
constexpr std::uint8_t kDoneMark = 255;  // in the place of a DeadLetterCause

std::unexpected<Error> CorruptShares(std::string text) {
  return Fail(ErrorCode::kCorruption, std::move(text), "the state of share groups");
}

void PutGroupAndEpoch(LeWriter& out, std::string_view group, ShareEpoch epoch) {
  out.Blob(group).Int(epoch.leader_epoch).Int(epoch.offset);
}

ShareEpoch GetShareEpoch(LeReader& in) {
  const auto leader_epoch = in.Int<std::int32_t>();
  return {leader_epoch, in.Int<std::int64_t>()};
}

void PutOutcome(LeWriter& out, OffsetRange range, const std::optional<Unfinished>& value) {
  out.Int(range.first).Int(range.end);
  out.Int(value ? std::to_underlying(value->dead_letter) : kDoneMark);
  if (value) out.Int(value->deliveries).Int(value->not_before_ms);
}

// Ascending, and below `cursor`.
Result<std::vector<ShareChange::Outcome>> GetOutcomes(LeReader& in, std::int64_t cursor) {
  std::vector<ShareChange::Outcome> out;
  std::int64_t floor = 0;
  for (auto left = in.Int<std::uint32_t>(); left > 0; --left) {
    auto& [range, value] = out.emplace_back();
    range.first = in.Int<std::int64_t>();
    range.end = in.Int<std::int64_t>();
    if (range.first < floor || range.end <= range.first || range.end > cursor)
      return CorruptShares("an offset range is out of order or out of bounds");
    floor = range.end;
    const auto cause = in.Int<std::uint8_t>();
    if (cause == kDoneMark) continue;
    const auto deliveries = in.Int<std::int16_t>();
    const auto not_before_ms = in.Int<std::int64_t>();
    if (cause > std::to_underlying(DeadLetterCause::kExpired) || deliveries < 0)
      return CorruptShares("invalid record state");
    value = {deliveries, DeadLetterCause{cause}, not_before_ms};
  }
  return out;
}

Status CheckWhole(const LeReader& in) {
  if (in.ok() && in.left() == 0) return {};
  return CorruptShares("the data is truncated or has trailing bytes");
}

void ApplyProgress(ShareGroupState& state, const ShareChange& change) {
  if (change.cursor > state.cursor) {
    if (!KRONIKA_PLANTED("share-cursor-ends-records"))
      state.unfinished.Set({state.cursor, change.cursor}, {});
    state.cursor = change.cursor;
  }
  for (const auto& [range, value] : change.outcomes) {
    if (!value) {
      state.unfinished.Erase(range);
      continue;
    }
    // Retention may have taken some since the leader proposed this.
    for (const auto& left : state.unfinished.Within(range))
      state.unfinished.Set(left.range, *value);
  }
}

}  // namespace

std::int64_t ShareGroupState::Lag(OffsetRange log) const {
  std::int64_t out = unfinished.offset_count();
  for (const auto& deleted : unfinished.Within({0, log.first})) out -= deleted.range.size();
  return out + std::max<std::int64_t>(log.end - std::max(cursor, log.first), 0);
}

std::string EncodeShareEntry(std::span<const ShareChange> changes) {
  LeWriter out;
  out.Int(kShareFormat).Int(static_cast<std::uint32_t>(changes.size()));
  for (const ShareChange& change : changes) {
    out.Int(std::to_underlying(change.kind));
    PutGroupAndEpoch(out, change.group, change.epoch);
    out.Int(change.cursor).Int(static_cast<std::uint32_t>(change.outcomes.size()));
    for (const auto& [range, value] : change.outcomes) PutOutcome(out, range, value);
  }
  return out.Take();
}

Result<std::vector<ShareChange>> DecodeShareEntry(Bytes bytes) {
  LeReader in(bytes);
  if (in.Int<std::uint8_t>() != kShareFormat) return CorruptShares("unknown format version");
  std::vector<ShareChange> out;
  for (auto left = in.Int<std::uint32_t>(); left > 0; --left) {
    ShareChange& change = out.emplace_back();
    change.kind = ShareChange::Kind{in.Int<std::uint8_t>()};
    change.group = AsText(in.Blob());
    change.epoch = GetShareEpoch(in);
    change.cursor = in.Int<std::int64_t>();
    if (change.kind < ShareChange::Kind::kOpen || change.kind > ShareChange::Kind::kProgress ||
        change.cursor < 0)
      return CorruptShares("invalid state change");
    KRONIKA_ASSIGN(change.outcomes, GetOutcomes(in, change.cursor));
  }
  KRONIKA_TRY(CheckWhole(in));
  return out;
}

const ShareGroupState* ShareState::Find(std::string_view group) const {
  const auto found = groups_.find(group);
  return found == groups_.end() ? nullptr : &found->second;
}

bool ShareState::Admits(const ShareChange& change) const {
  if (const ShareGroupState* state = Find(change.group)) {
    if (change.kind == ShareChange::Kind::kOpen) return false;
    return change.epoch > state->epoch;
  }
  const auto deleted = std::ranges::find(deletions_, change.group, &Deletion::group);
  return deleted == deletions_.end() || change.epoch > deleted->epoch;
}

std::optional<std::int64_t> ShareState::FirstDeadLetter() const {
  std::optional<std::int64_t> out;
  for (const auto& [group, state] : groups_) {
    for (const auto& [first, part] : state.unfinished) {
      if (part.value.dead_letter == DeadLetterCause::kNone) continue;
      out = std::min(out.value_or(first), first);
      break;
    }
  }
  return out;
}

void ShareState::Apply(const ShareChange& change) {
  if (change.kind == ShareChange::Kind::kProgress) {
    const auto found = groups_.find(change.group);
    if (found != groups_.end() && found->second.epoch == change.epoch)
      ApplyProgress(found->second, change);
    return;
  }
  if (!Admits(change)) return;
  std::erase_if(deletions_, [&](const Deletion& it) { return it.group == change.group; });
  if (change.kind != ShareChange::Kind::kDelete) {
    groups_.insert_or_assign(change.group, ShareGroupState{change.epoch, change.cursor});
    return;
  }
  groups_.erase(change.group);
  if (deletions_.size() >= kDeletionsMax) deletions_.erase(deletions_.begin());
  deletions_.push_back({change.group, change.epoch});
}

void ShareState::Trim(std::int64_t log_start) {
  for (auto& [group, state] : groups_) {
    state.unfinished.Erase({0, log_start});
    state.cursor = std::max(state.cursor, log_start);
  }
}

std::string ShareState::Encode() const {
  if (groups_.empty() && deletions_.empty()) return {};
  LeWriter out;
  out.Int(kShareFormat).Int(static_cast<std::uint32_t>(groups_.size()));
  for (const auto& [group, state] : groups_) {
    PutGroupAndEpoch(out, group, state.epoch);
    out.Int(state.cursor).Int(static_cast<std::uint32_t>(state.unfinished.range_count()));
    for (const auto& [first, part] : state.unfinished) PutOutcome(out, part.range, part.value);
  }
  out.Int(static_cast<std::uint32_t>(deletions_.size()));
  for (const auto& [group, epoch] : deletions_) PutGroupAndEpoch(out, group, epoch);
  return out.Take();
}

Result<ShareState> ShareState::Decode(Bytes bytes) {
  ShareState out;
  if (bytes.empty()) return out;
  LeReader in(bytes);
  if (in.Int<std::uint8_t>() != kShareFormat) return CorruptShares("unknown format version");
  for (auto left = in.Int<std::uint32_t>(); left > 0 && in.ok(); --left) {
    const auto [place, is_new] = out.groups_.try_emplace(std::string(AsText(in.Blob())));
    ShareGroupState& state = place->second;
    state.epoch = GetShareEpoch(in);
    state.cursor = in.Int<std::int64_t>();
    if (!is_new || state.cursor < 0) return CorruptShares("duplicate group or negative offset");
    KRONIKA_ASSIGN(const auto outcomes, GetOutcomes(in, state.cursor));
    for (const auto& [range, value] : outcomes) {
      if (!value) return CorruptShares("a range of unfinished records is marked as finished");
      state.unfinished.Set(range, *value);
    }
  }
  for (auto left = in.Int<std::uint32_t>(); left > 0 && in.ok(); --left) {
    std::string group(AsText(in.Blob()));
    out.deletions_.push_back({std::move(group), GetShareEpoch(in)});
  }
  KRONIKA_TRY(CheckWhole(in));
  return out;
}

}  // namespace kronika::broker
