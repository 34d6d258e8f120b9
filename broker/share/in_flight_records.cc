// See in_flight_records.h.
#include "broker/share/in_flight_records.h"

#include <algorithm>
#include <utility>

#include "base/planted.h"

namespace kronika::broker {
namespace {

constexpr OffsetRange kAllOffsets{0, INT64_MAX};
// A long wait is looked at so often, as the wall clock may be corrected meanwhile.
constexpr std::int64_t kWallWaitMaxMs = 10'000;
constexpr Duration kAskGateAgainAfter = std::chrono::seconds(1);

std::int64_t AddMs(std::int64_t time_ms, std::int64_t span_ms) {
  return time_ms > INT64_MAX - span_ms ? INT64_MAX : time_ms + span_ms;
}

std::int64_t BackoffMs(const metadata::ShareSettings& settings, std::int16_t deliveries) {
  constexpr int kDoublingsMax = 30;  // the configs are below 2^31
  const std::int64_t doubled = settings.backoff_ms << std::clamp(deliveries - 1, 0, kDoublingsMax);
  return std::min(doubled, std::max(settings.backoff_max_ms, settings.backoff_ms));
}

// One bad record should not use up the deliveries of its neighbours. So after this many deliveries
// each is half as large as the one before, and the last one has a single record.
std::int32_t FullDeliveries(const metadata::ShareSettings& settings) {
  return std::max((settings.delivery_count_limit + 1) / 2, 2);
}

bool HasExpired(const ReadWindow::Run& run, const wal::BatchHeader& header,
                const metadata::ShareSettings& settings, std::int64_t wall_ms) {
  const bool is_old = settings.ttl_ms >= 0 && header.max_timestamp != wal::kNoTimestamp &&
                      AddMs(header.max_timestamp, settings.ttl_ms) <= wall_ms;
  return is_old || run.times.expires_at_ms <= wall_ms;
}

}  // namespace

InFlightRecords::InFlightRecords(const ShareGroupState& state,
                                 const metadata::ShareSettings& settings, ShareCounts& counts,
                                 DeletionGate& gate)
    : settings_(settings), counts_(counts), gate_(gate), cursor_(state.cursor) {
  for (const auto& [first, part] : state.unfinished) {
    const auto& [range, value] = part;
    if (value.dead_letter != DeadLetterCause::kNone) {
      dead_letters_.Set(range, value);
    } else if (value.not_before_ms == 0) {
      available_.Set(range, value.deliveries);
    } else {
      waiting_.emplace(value.not_before_ms, Free{range, value.deliveries});
      waiting_count_ += range.size();
    }
  }
}

std::int64_t InFlightRecords::unfinished() const {
  return available_.offset_count() + locked() + waiting() + dead_letters_.offset_count();
}

std::int64_t InFlightRecords::RoomAtCursor(std::int64_t room) const {
  if (KRONIKA_PLANTED("share-bound-ignored")) return room;
  return std::min(room, settings_.unfinished_max - unfinished());
}

std::int64_t InFlightRecords::Backlog(std::int64_t end, std::int64_t wall_ms,
                                      std::int64_t room) const {
  const bool waits = young_batch_ms_ && settings_.delay_ms > 0 &&
                     AddMs(*young_batch_ms_, settings_.delay_ms) > wall_ms;
  const std::int64_t fresh = waits ? 0 : std::min(end - cursor_, RoomAtCursor(room));
  const std::int64_t all = available_.offset_count() + std::max<std::int64_t>(fresh, 0);
  return std::max<std::int64_t>(std::min(all, settings_.record_locks_max - locked()), 0);
}

std::optional<Instant> InFlightRecords::NextDeadline(Time time) const {
  std::optional<Instant> out = first_expiry_;
  if (!postponed_until_.empty()) {
    const Instant first = postponed_until_.begin()->first;
    out = std::min(out.value_or(first), first);
  }
  const auto add = [&](std::int64_t wall_ms) {
    const std::int64_t wait_ms =
        std::clamp<std::int64_t>(wall_ms - time.wall_ms, 0, kWallWaitMaxMs);
    const Instant at = time.now + std::chrono::milliseconds(wait_ms);
    out = std::min(out.value_or(at), at);
  };
  if (!waiting_.empty()) add(waiting_.begin()->first);
  if (young_batch_ms_) add(AddMs(*young_batch_ms_, settings_.delay_ms));
  return out;
}

bool InFlightRecords::Acquire(const ReadWindow& window, Request request, ShareBudget& budget,
                              AcquiredRecords& out) {
  const bool at_end = AcquireRuns(window, request, budget, out);
  std::int64_t size = 0;
  for (const auto& given : out.ranges) size += given.offsets.size();
  for (const auto& [offsets, delivery_count] : out.ranges) {
    if (delivery_count == FullDeliveries(settings_)) full_sizes_.Set(offsets, size);
  }
  return at_end;
}

bool InFlightRecords::AcquireRuns(const ReadWindow& window, Request request, ShareBudget& budget,
                                  AcquiredRecords& out) {
  auto run = window.runs.begin();
  while (true) {
    const std::vector<Free> available = available_.Within(window.range, 1);
    if (available.empty() && !window.Covers(cursor_)) return true;
    Free records = available.empty() ? Free{{cursor_, INT64_MAX}, 0} : available.front();
    run = std::ranges::upper_bound(run, window.runs.end(), records.range.first, std::less(),
                                   [](const ReadWindow::Run& it) { return it.range.end; });
    const std::int64_t gap_end = run == window.runs.end() ? window.range.end : run->range.first;
    if (records.range.first < gap_end) {
      const OffsetRange gap{records.range.first, std::min(records.range.end, gap_end)};
      Take(gap);
      End(gap);
      continue;
    }
    records.range.end = std::min(records.range.end, run->range.end);
    if (!Decide(records, window, *run, request, {budget, out})) return false;
  }
}

bool InFlightRecords::Decide(Free records, const ReadWindow& window, const ReadWindow::Run& run,
                             Request& request, std::pair<ShareBudget&, AcquiredRecords&> answer) {
  const ReadWindow::Batch& batch = window.batches[run.batch];
  const std::int64_t wall_ms = request.time.wall_ms;
  OffsetRange& range = records.range;
  const bool has_expired = HasExpired(run, batch.header, settings_, wall_ms);
  const bool should_end = run.filtered_out || has_expired;
  const auto permit = should_end ? gate_.Check() : std::nullopt;
  if (run.filtered_out && permit) {
    counts_.filtered += range.size();
    Take(range);
    End(range);
    return true;
  }
  if (range.first >= cursor_) {
    const std::int64_t batch_ms = batch.header.max_timestamp;
    const bool is_young = settings_.delay_ms > 0 && AddMs(batch_ms, settings_.delay_ms) > wall_ms;
    young_batch_ms_ = is_young ? std::optional(batch_ms) : std::nullopt;
    range.end = std::min(range.end, range.first + RoomAtCursor(request.room));
    if (is_young || range.size() <= 0) return false;
  }
  const std::int64_t unfinished_before = unfinished();
  if (should_end && !permit) {
    Postpone(records, request.time.now + kAskGateAgainAfter);
  } else if (has_expired && permit->now_ms()) {
    counts_.expired += range.size();
    Take(range);
    GiveUp(records, DeadLetterCause::kExpired);
  } else if (run.times.deliver_at_ms > wall_ms) {
    Take(range);
    Wait(records, run.times.deliver_at_ms);
  } else if (!HandOut(records, batch, request, answer.first, answer.second)) {
    return false;
  }
  request.room -= unfinished() - unfinished_before;
  return true;
}

bool InFlightRecords::HandOut(Free records, const ReadWindow::Batch& batch, const Request& request,
                              ShareBudget& budget, AcquiredRecords& out) {
  auto& [range, deliveries] = records;
  const auto count = static_cast<std::int16_t>(std::min(deliveries + 1, INT16_MAX));
  const bool reduced = deliveries >= FullDeliveries(settings_);
  // A reduced delivery is a whole answer, and its records have failed equally often.
  if (out.reduced && count != out.ranges.back().delivery_count) return false;
  const bool begins_reduced = reduced && !out.reduced;
  if (begins_reduced && budget.records > 0) return false;
  const std::int64_t records_max =
      begins_reduced ? ReducedSize(records, budget.records_max) : budget.records_max;
  const bool strict = budget.strict || reduced;
  const std::int64_t wanted =
      std::min(records_max - budget.records, settings_.record_locks_max - locked());
  const bool is_new_batch = batch.header.base_offset >= out.batches_end;
  if (wanted <= 0 && (strict || is_new_batch)) return false;
  if (is_new_batch) {
    if (budget.bytes > 0 && budget.bytes + batch.bytes.size() > budget.bytes_max) return false;
    budget.bytes += batch.bytes.size();
    out.batches.push_back(batch.bytes);
    out.batches_end = batch.header.next_offset();
  }
  if (strict) range.end = std::min(range.end, range.first + wanted);
  budget.records_max = records_max;
  budget.strict = strict;
  budget.records += range.size();
  counts_.delivered += range.size();
  out.reduced = reduced;
  Take(range);
  SetLock(range, request.holder, count, request.time.now);
  if (!out.ranges.empty() && out.ranges.back().offsets.end == range.first &&
      out.ranges.back().delivery_count == count) {
    out.ranges.back().offsets.end = range.end;
  } else {
    out.ranges.push_back({range, count});
  }
  return true;
}

std::int64_t InFlightRecords::ReducedSize(Free records, std::int64_t records_max) const {
  const auto& [range, deliveries] = records;
  if (deliveries + 1 >= settings_.delivery_count_limit) return 1;
  const auto known = full_sizes_.Within(range, 1);
  const std::int64_t full_size = known.empty() ? records_max : known.front().value;
  const int halvings = std::min(deliveries - FullDeliveries(settings_) + 1, 31);
  return std::max<std::int64_t>(std::min(full_size >> halvings, records_max), 1);
}

void InFlightRecords::End(OffsetRange range) {
  full_sizes_.Erase(range);
  unwritten_.Set(range, std::nullopt);
}

void InFlightRecords::Take(OffsetRange range) {
  available_.Erase(range);
  cursor_ = std::max(cursor_, range.end);
}

void InFlightRecords::SetLock(OffsetRange range, Holder holder, std::int16_t deliveries,
                              Instant now) {
  const Instant until = now + std::chrono::milliseconds(settings_.lock_duration_ms);
  locked_.Set(range, {holder, deliveries, until});
  first_expiry_ = std::min(first_expiry_.value_or(until), until);
}

bool InFlightRecords::Acknowledge(Holder holder, std::span<const ShareAck> acks, std::int64_t start,
                                  Time time) {
  std::vector<std::pair<AckType, RangeMap<Lock>::Part>> held;
  for (const auto& [asked, type] : acks) {
    const OffsetRange range{std::max(asked.first, start), asked.end};
    std::int64_t missing = range.size();
    for (const auto& part : locked_.Within(range)) {
      if (part.value.holder != holder) return false;
      missing -= part.range.size();
      held.emplace_back(type, part);
    }
    if (missing > 0) return false;
  }
  for (const auto& [type, part] : held) ApplyAck(type, part, time);
  return true;
}

void InFlightRecords::ApplyAck(AckType type, const RangeMap<Lock>::Part& held, Time time) {
  const auto& [range, lock] = held;
  switch (type) {
    case AckType::kAccept:
      counts_.accepted += range.size();
      [[fallthrough]];
    case AckType::kGap:
      locked_.Erase(range);
      return End(range);
    case AckType::kRelease:
      counts_.released += range.size();
      return Release(held, time);
    case AckType::kReject:
      counts_.rejected += range.size();
      locked_.Erase(range);
      return GiveUp({range, lock.deliveries}, DeadLetterCause::kRejected);
    case AckType::kRenew:
      return SetLock(range, lock.holder, lock.deliveries, time.now);
  }
}

void InFlightRecords::ReleaseAll(Holder holder, Time time) {
  for (const auto& part : locked_.Within(kAllOffsets)) {
    if (part.value.holder != holder && !KRONIKA_PLANTED("share-record-two-holders")) continue;
    counts_.released += part.range.size();
    Release(part, time);
  }
}

// Nothing is written, as nothing was when they were handed out.
void InFlightRecords::TakeBack(Holder holder, OffsetRange range) {
  for (const auto& [offsets, lock] : locked_.Within(range)) {
    if (lock.holder != holder) continue;
    counts_.released += offsets.size();
    locked_.Erase(offsets);
    available_.Set(offsets, static_cast<std::int16_t>(lock.deliveries - 1));
  }
}

void InFlightRecords::ExtendLocks(Holder holder, Duration by) {
  for (const auto& [range, lock] : locked_.Within(kAllOffsets)) {
    if (lock.holder == holder) locked_.Set(range, {holder, lock.deliveries, lock.until + by});
  }
}

void InFlightRecords::Release(const RangeMap<Lock>::Part& held, Time time) {
  const Free records{held.range, held.value.deliveries};
  locked_.Erase(held.range);
  if (records.value >= settings_.delivery_count_limit) {
    counts_.exhausted += held.range.size();
    return GiveUp(records, DeadLetterCause::kExhausted);
  }
  if (settings_.backoff_ms > 0)
    return Wait(records, time.wall_ms + BackoffMs(settings_, records.value));
  available_.Set(held.range, records.value);
  unwritten_.Set(held.range, Unfinished{.deliveries = records.value});
}

void InFlightRecords::Wait(Free records, std::int64_t until_ms) {
  counts_.delayed += records.range.size();
  waiting_.emplace(until_ms, records);
  waiting_count_ += records.range.size();
  unwritten_.Set(records.range, Unfinished{.deliveries = records.value, .not_before_ms = until_ms});
}

void InFlightRecords::Postpone(Free records, Instant until) {
  Take(records.range);
  postponed_.Set(records.range, records.value);
  postponed_until_.emplace(until, records.range);
}

void InFlightRecords::PassOver(OffsetRange range, Instant until, std::int64_t room) {
  for (const Free& records : available_.Within(range)) Postpone(records, until);
  const OffsetRange fresh{cursor_, range.end};
  if (range.first <= cursor_ && fresh.size() > 0 && fresh.size() < RoomAtCursor(room))
    Postpone({fresh, 0}, until);
}

void InFlightRecords::GiveUp(Free records, DeadLetterCause cause) {
  if (settings_.dead_letter_topic.empty() && gate_.Check()) return End(records.range);
  const Unfinished due{.deliveries = records.value, .dead_letter = cause};
  dead_letters_.Set(records.range, due);
  unwritten_.Set(records.range, due);
}

void InFlightRecords::OnTime(Time time) {
  if (first_expiry_ && *first_expiry_ <= time.now) {
    first_expiry_.reset();
    for (const auto& part : locked_.Within(kAllOffsets)) {
      const Instant until = part.value.until;
      if (until > time.now) {
        first_expiry_ = std::min(first_expiry_.value_or(until), until);
        continue;
      }
      counts_.lock_expired += part.range.size();
      Release(part, time);
    }
  }
  while (!waiting_.empty() && waiting_.begin()->first <= time.wall_ms) {
    const Free due = waiting_.extract(waiting_.begin()).mapped();
    waiting_count_ -= due.range.size();
    available_.Set(due.range, due.value);
  }
  while (!postponed_until_.empty() && postponed_until_.begin()->first <= time.now) {
    const OffsetRange due = postponed_until_.extract(postponed_until_.begin()).mapped();
    for (const Free& records : postponed_.Within(due)) available_.Set(records.range, records.value);
    postponed_.Erase(due);
  }
  if (young_batch_ms_ && AddMs(*young_batch_ms_, settings_.delay_ms) <= time.wall_ms)
    young_batch_ms_.reset();
}

void InFlightRecords::EndDeadLetters(OffsetRange range) {
  for (const auto& due : dead_letters_.Within(range)) End(due.range);
  dead_letters_.Erase(range);
}

void InFlightRecords::DropDeadLetters(const DeletionPermit&, OffsetRange range) {
  for (const auto& [offsets, due] : dead_letters_.Within(range)) {
    if (due.dead_letter != DeadLetterCause::kExhausted ||
        due.deliveries >= settings_.delivery_count_limit)
      continue;
    dead_letters_.Erase(offsets);
    available_.Set(offsets, due.deliveries);
    unwritten_.Set(offsets, Unfinished{.deliveries = due.deliveries});
  }
  EndDeadLetters(range);
}

void InFlightRecords::Trim(std::int64_t log_start) {
  const OffsetRange deleted{0, log_start};
  const std::int64_t before = unfinished();
  available_.Erase(deleted);
  locked_.Erase(deleted);
  postponed_.Erase(deleted);
  dead_letters_.Erase(deleted);
  for (auto it = waiting_.begin(); it != waiting_.end();) {
    OffsetRange& range = it->second.range;
    const std::int64_t first = std::clamp(log_start, range.first, range.end);
    waiting_count_ -= first - range.first;
    range.first = first;
    it = range.size() > 0 ? std::next(it) : waiting_.erase(it);
  }
  if (cursor_ >= log_start && unfinished() == before) return;
  // The replicas need this only if the group was set to an offset that was deleted already.
  End(deleted);
  if (cursor_ < log_start) young_batch_ms_.reset();
  cursor_ = std::max(cursor_, log_start);
}

std::vector<ShareChange::Outcome> InFlightRecords::TakeChanges(std::size_t count_max) {
  auto out = unwritten_.Within(kAllOffsets, count_max);
  if (!out.empty()) unwritten_.Erase({0, out.back().range.end});
  return out;
}

}  // namespace kronika::broker
