#include "tests/sim/queues/queue_oracle.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/text/parse_number.h"

namespace kronika::sim {

using kafka::KafkaError;
using std::chrono::milliseconds;

namespace {

// Brokers count in whole milliseconds, and so does the offset between their clocks.
constexpr std::int64_t kRoundingMs = 3;

// The offsets of a topic that is created again say nothing.
bool HasHistory(const Queue& queue) {
  return queue.log.kind != TransactionalLog::kRecreated;
}

Instant EarliestLockEnd(const QueueExchange& exchange) {
  return exchange.sent + milliseconds(exchange.queue.group.lock_ms - kRoundingMs);
}

std::int64_t BackoffMs(const ShareGroupPlan& group, std::int16_t deliveries) {
  return std::min(group.backoff_ms << std::min(deliveries - 1, 20), group.backoff_max_ms);
}

}  // namespace

std::string Queue::Describe() const {
  return fmt::format("group {} in {}-{}", group.name, log.topic, log.partition);
}

void QueueOracle::Wrong(const Queue& queue, std::int64_t offset, const std::string& what) const {
  world_.Violation(fmt::format("{} us: {}: offset {} {}",
                               world_.loop.Now().since_start / std::chrono::microseconds(1),
                               queue.Describe(), offset, what));
}

QueueExchange QueueOracle::Asked(Queue& queue, LockOwner& owner,
                                 const std::map<std::int64_t, AckType>& acks) {
  QueueExchange out{.queue = queue,
                    .owner = owner,
                    .sent = world_.loop.Now(),
                    .sent_ms = world_.loop.WallNowMs(),
                    .term = insight_->LeadershipOf(owner.broker, queue).term};
  if (!HasHistory(queue)) return out;
  for (const auto& [offset, type] : acks) {
    RecordHistory& record = queue.passes.back().records[offset];
    const bool owns = record.lock.owner == &owner;
    out.acks.emplace(offset, QueueExchange::Ack{type, owns ? record.lock : RecordLock{}});
    if (owns && type != AckType::kRenew) record.lock = {};
    if (type == AckType::kAccept) ++record.accepts;
    if (type == AckType::kReject) ++record.rejects;
  }
  return out;
}

void QueueOracle::Lives(const LockOwner& owner, Instant sent) {
  if (!owner.contradiction.empty() && sent >= owner.contradicted_at)
    world_.Violation(owner.contradiction);
}

void QueueOracle::Answered(QueueExchange& exchange) {
  if (insight_->LeadershipOf(exchange.owner.broker, exchange.queue).term != exchange.term)
    exchange.term = -1;
}

void QueueOracle::Acknowledged(const QueueExchange& exchange, KafkaError error) {
  const Instant now = world_.loop.Now();
  const auto was_held = [&](const auto& each) {
    const RecordLock& lock = each.second.lock;
    return exchange.term >= 0 && lock.term == exchange.term && now < lock.until;
  };
  const bool refused = error == KafkaError::kInvalidRecordState;
  if (refused && !exchange.acks.empty() && std::ranges::all_of(exchange.acks, was_held)) {
    Wrong(exchange.queue, exchange.acks.begin()->first,
          fmt::format("is held by {}, whose acknowledgement is refused", exchange.owner.name));
  }
  for (const auto& each : exchange.acks) {
    const auto& [type, lock] = each.second;
    RecordHistory& record = exchange.queue.passes.back().records[each.first];
    if (refused && type == AckType::kAccept) --record.accepts;
    if (refused && type == AckType::kReject) --record.rejects;
    if (error != KafkaError::kNone) continue;
    if (type == AckType::kRenew) {
      if (was_held(each) && record.lock.owner == &exchange.owner)
        record.lock.until = std::max(record.lock.until, EarliestLockEnd(exchange));
    } else if (type != AckType::kRelease) {
      record.ended = record.ended.value_or(now);
    } else if (was_held(each)) {
      record.released = lock;
      record.released_at = now;
      record.not_before_ms = exchange.sent_ms + BackoffMs(exchange.queue.group, lock.deliveries);
    }
  }
}

void QueueOracle::CheckNotBefore(const Queue& queue, std::int64_t offset, std::int64_t time_ms,
                                 std::string_view what) {
  const std::int64_t early_ms = time_ms - world_.loop.WallNowMs();
  // One clock may set the time, and another one read it.
  if (early_ms > 2 * insight_->ClockErrorMs() + kRoundingMs)
    Wrong(queue, offset, fmt::format("comes {} ms before {}", early_ms, what));
}

void QueueOracle::Acquired(const QueueExchange& exchange, std::int64_t offset,
                           std::int16_t deliveries) {
  const Queue& queue = exchange.queue;
  QueuePass& pass = exchange.queue.passes.back();
  if (pass.from && offset < *pass.from) {
    if (!queue.group.latest) return Wrong(queue, offset, "lies before the start that was set");
    pass.from = offset;
  }
  RecordHistory& record = pass.records[offset];
  if (record.ended && exchange.sent >= *record.ended) {
    Wrong(queue, offset,
          fmt::format("goes to {} after its end was confirmed", exchange.owner.name));
  }
  const bool in_term_of_release = exchange.term >= 0 && exchange.term == record.released.term;
  if (record.released.owner && (exchange.sent >= record.released_at ||
                                (in_term_of_release && deliveries > record.released.deliveries))) {
    if (deliveries <= record.released.deliveries)
      Wrong(queue, offset, fmt::format("has delivery {} after a confirmed release", deliveries));
    CheckNotBefore(queue, offset, record.not_before_ms, "the end of its back-off");
    if (queue.group.backoff_ms > 0) world_.Count("records after a back-off");
  }
  const Instant now = world_.loop.Now();
  const RecordLock lock{&exchange.owner, exchange.term, EarliestLockEnd(exchange), deliveries};
  const RecordLock before = std::exchange(record.lock, lock);
  if (lock.term < 0 || before.term != lock.term || now >= std::min(before.until, lock.until) ||
      !before.owner->contradiction.empty())
    return;
  before.owner->contradiction =
      fmt::format("{}: offset {} goes to {} while {} holds it", queue.Describe(), offset,
                  exchange.owner.name, before.owner->name);
  before.owner->contradicted_at = now;
}

void QueueOracle::CheckRecord(const Queue& queue, const wal::BatchHeader& batch,
                              const wal::RecordView& record) {
  const auto value = record.value ? std::optional(AsText(*record.value)) : std::nullopt;
  if (queue.group.read_committed && batch.transactional())
    transactions_.Visible(queue.log, queue.Describe(), record.offset, value);
  const auto known = queue.log.acknowledged.find(record.offset);
  if (known != queue.log.acknowledged.end() && known->second.value != value)
    Wrong(queue, record.offset, "is not the record that was written");
  if (queue.group.delay_ms > 0)
    CheckNotBefore(queue, record.offset, record.timestamp + queue.group.delay_ms, "its delay ends");
  for (const wal::RecordHeader& header : wal::ParseHeaders(record)) {
    if (header.key != kDeliverAtHeader) continue;
    const auto time_ms = ParseWhole<std::int64_t>(AsText(header.value.value_or(Bytes{})));
    CheckNotBefore(queue, record.offset, time_ms.value_or(INT64_MAX), "its delivery time");
    world_.Count("records with a delivery time");
  }
}

std::map<std::int64_t, bool> QueueOracle::Fetched(
    const QueueExchange& exchange, const kafka::ShareFetchResponsePartition& answer) {
  const Queue& queue = exchange.queue;
  QueuePass& pass = exchange.queue.passes.back();
  const auto leadership = insight_->LeadershipOf(exchange.owner.broker, queue);
  if (!pass.from && leadership.term >= 0) pass.from = leadership.end;
  if (!pass.epoch && !answer.acquired_records.empty()) pass.epoch = leadership.epoch;
  std::map<std::int64_t, bool> out;
  for (const auto& [first, last, deliveries] : answer.acquired_records) {
    if (last < first || (!out.empty() && first <= out.rbegin()->first))
      Wrong(queue, first, "begins a range that is out of its place");
    if (deliveries < 1 || deliveries > queue.group.delivery_limit)
      Wrong(queue, first, fmt::format("has delivery {}", deliveries));
    if (deliveries > 1) world_.Count("redeliveries");
    for (std::int64_t offset = first; offset <= last; ++offset) {
      out[offset] = false;
      if (HasHistory(queue)) Acquired(exchange, offset, deliveries);
    }
  }
  std::ptrdiff_t in_batches = 0;
  const Slice bytes = Flatten(answer.records.value_or(Slices{}));
  for (Bytes rest = bytes.bytes(); !rest.empty();) {
    const auto header = wal::ParseCheckedBatch(rest);
    if (!header) break;
    wal::RecordReader reader(rest.first(header->total_bytes), *header);
    rest = rest.subspan(header->total_bytes);
    in_batches +=
        std::distance(out.lower_bound(header->base_offset), out.lower_bound(header->next_offset()));
    for (auto next = reader.Next(); next && *next; next = reader.Next()) {
      const auto acquired = out.find((*next)->offset);
      if (acquired == out.end()) continue;
      acquired->second = true;
      if (header->control()) Wrong(queue, acquired->first, "is a marker, and is acquired");
      CheckRecord(queue, *header, **next);
    }
  }
  if (in_batches != std::ssize(out))
    Wrong(queue, out.begin()->first, "or a later one is acquired, and not in exactly one batch");
  return out;
}

void QueueOracle::Applied(Queue& queue, const broker::ShareGroupState& state,
                          std::int64_t log_start) {
  const std::int64_t unfinished = state.unfinished.offset_count();
  if (unfinished == queue.group.unfinished_max) world_.Count("cursors at their bound");
  if (unfinished > queue.group.unfinished_max) {
    Wrong(queue, state.cursor,
          fmt::format("is the cursor, with {} unfinished records; the bound is {}", unfinished,
                      queue.group.unfinished_max));
  }
  const auto pass = std::ranges::find(queue.passes, std::optional(state.epoch), &QueuePass::epoch);
  if (pass == queue.passes.end() || !HasHistory(queue)) return;
  std::int64_t next = log_start;
  for (const auto& [first, part] : state.unfinished) {
    pass->done.Set({next, first}, true);
    next = std::max(next, part.range.end);
  }
  pass->done.Set({next, state.cursor}, true);
}

void QueueOracle::Lettered(const Queue& queue, const DeadLetter& letter) {
  letters_.emplace(queue.Describe(), letter.offset);
  world_.Count("dead letters");
  const auto known = queue.log.acknowledged.find(letter.offset);
  if (known == queue.log.acknowledged.end()) return;
  if (letter.value && letter.value != known->second.value)
    Wrong(queue, letter.offset, "has a dead letter with another value");
  const auto rejected = [&](const QueuePass& pass) {
    const auto record = pass.records.find(letter.offset);
    return record != pass.records.end() && record->second.rejects > 0;
  };
  if (letter.deliveries >= queue.group.delivery_limit) {
    world_.Count("dead letters at the limit");
  } else if (known->second.key != kExpiringKey && std::ranges::none_of(queue.passes, rejected)) {
    Wrong(queue, letter.offset, "has a dead letter, and was not rejected, exhausted or expired");
  }
}

bool QueueOracle::MayHaveEnded(const Queue& queue, const QueuePass& pass, std::int64_t offset,
                               const TransactionalWrite& write) const {
  const auto record = pass.records.find(offset);
  if (record != pass.records.end() && record->second.accepts > 0) return true;
  if (queue.group.dead_letters) {
    if (letters_.contains({queue.Describe(), offset})) return true;
  } else if (write.key == kExpiringKey ||
             (record != pass.records.end() && record->second.rejects > 0)) {
    return true;
  }
  return (queue.group.read_committed && write.transaction->committed.empty()) ||
         MayBeCompacted(queue.log, offset, write);
}

void QueueOracle::CheckEnded(const Queue& queue) {
  for (const QueuePass& pass : queue.passes) {
    if (!pass.from) continue;
    for (const auto& part : pass.done.Within({*pass.from, INT64_MAX})) {
      const auto end = queue.log.acknowledged.lower_bound(part.range.end);
      for (auto at = queue.log.acknowledged.lower_bound(part.range.first); at != end; ++at) {
        if (!MayHaveEnded(queue, pass, at->first, at->second))
          return Wrong(queue, at->first, "has ended without an accept or a dead letter");
      }
    }
  }
}

}  // namespace kronika::sim
