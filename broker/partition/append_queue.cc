// See append_queue.h.
#include "broker/partition/append_queue.h"

#include <algorithm>
#include <ranges>
#include <set>
#include <utility>
#include <vector>

#include "base/precise_clock.h"
#include "wal/recompress.h"

namespace kronika::broker {
namespace {

// For batches that may not wait for their request's timeout; the bytes are those of one partition.
constexpr Duration kShortWait = std::chrono::seconds(1);
constexpr std::size_t kShortWaitBytesMax = std::size_t{16} << 20;
constexpr Duration kExpiryPeriod = std::chrono::milliseconds(250);
// While more leaders than this wait, each repeats its check only after kShortWait.
constexpr std::size_t kFewWaitersMax = 256;
constexpr std::size_t kRecompressAheadBytes = std::size_t{16} << 20;

AppendResult NoRoomForBatch() {
  return {.error = KafkaError::kNotEnoughReplicas,
          .text = "the leader's journal (write-ahead log) has no space for the batch; retry"};
}

bool HasYieldedEnough(const CheckedBatch& checked, Instant now) {
  constexpr Duration kYieldMax = std::chrono::seconds(5);
  return now - checked.admitted >= std::min(checked.timeout / 4, kYieldMax);
}

// A batch with a short timeout must not expire behind one that may yield to consumers for longer.
void EndOverdueYields(Queue<CheckedBatch>& waiting, Instant now) {
  bool is_overdue = false;
  for (CheckedBatch& checked : waiting | std::views::reverse) {
    is_overdue = is_overdue || HasYieldedEnough(checked, now);
    if (is_overdue) checked.has_yielded = true;
  }
}

}  // namespace

AppendQueue::~AppendQueue() {
  environment_.loop.Cancel(expiry_timer_);
}

void AppendQueue::Add(CheckedBatch checked) {
  checked.admitted = environment_.loop.Now();
  const std::int8_t codec = settings_.codec;
  const bool keeps_codec =
      codec < 0 || checked.marker || codec == static_cast<std::int8_t>(checked.header.codec());
  const bool as_it_is = keeps_codec && !checked.misnumbered;
  if (as_it_is && waiting_.empty() && TryAppend(checked)) return;
  if (!as_it_is) checked.recompressed = std::make_shared<CheckedBatch::Recompressed>();
  Wait(std::move(checked));
}

void AppendQueue::Recompress(const CheckedBatch& checked) {
  const auto result = checked.recompressed;
  if (!result || std::exchange(result->started, true)) return;
  wal::Compression wanted{.codec = checked.header.codec()};
  if (settings_.codec >= 0)
    wanted = {static_cast<wal::Codec>(settings_.codec), settings_.compression_level};
  const auto bytes_max = static_cast<std::size_t>(
      std::min<std::int64_t>(settings_.message_bytes_max, settings_.segment_bytes));
  auto work = [result, batch = checked.batch, header = checked.header, wanted, bytes_max,
               renumbers = checked.misnumbered] {
    const Instant start = PreciseNow();
    result->batch = renumbers ? wal::Renumber(batch.bytes(), header, wanted, bytes_max)
                              : wal::Recompress(batch.bytes(), header, wanted, bytes_max);
    result->took = PreciseNow() - start;
  };
  environment_.loop.Background(std::move(work), [this, owner = lifetime_.watch(), result] {
    result->is_there = true;
    if (!owner.ended()) AppendWaiting();
  });
}

std::optional<AppendResult> AppendQueue::TakeRecompressed(CheckedBatch& checked) {
  const auto result = std::exchange(checked.recompressed, nullptr);
  if (checked.charge_work) checked.charge_work(result->took);
  if (!result->batch && result->batch.error().code == ErrorCode::kInvalidArgument) {
    return AppendResult{
        .error = KafkaError::kMessageTooLarge,
        .text =
            "the batch is larger than max.message.bytes or segment.bytes after the broker "
            "rewrote it to apply compression.type or correct its offset deltas"};
  }
  if (!result->batch)
    return AppendResult{.error = KafkaError::kInvalidRecord, .text = result->batch.error().text};
  const std::int64_t max_timestamp = checked.header.max_timestamp;
  waiting_bytes_ -= checked.batch.size();
  checked.batch = std::move(*result->batch);
  waiting_bytes_ += checked.batch.size();
  checked.header = *wal::ParseBatchHeader(checked.batch.bytes());
  checked.header.max_timestamp = max_timestamp;
  checked.misnumbered = false;
  return std::nullopt;
}

bool AppendQueue::TryAppend(CheckedBatch& checked) {
  // The brokers' own batches, such as offset commits and markers, do not queue behind producers.
  if (!checked.connection) return host_.TryAppend(checked);
  if (YieldsToConsumers(checked)) return false;
  const raft::WriteAccount& account = log_.group()->account();
  const bool needs_reserve = account.NeedsReserve(account.BytesOf(checked.batch));
  if (!just_confirmed_ && (needs_reserve || environment_.journal_waiters->others_are_first()))
    return false;
  if (!host_.TryAppend(checked)) return false;
  uses_reserve_ = needs_reserve;
  return true;
}

bool AppendQueue::YieldsToConsumers(CheckedBatch& checked) {
  ConsumerPriority& consumers = *environment_.consumer_priority;
  checked.has_yielded =
      checked.has_yielded || consumers.Admit(log_.group_id(), checked.batch.size()) ||
      !MayWaitForTimeout(checked) || HasYieldedEnough(checked, environment_.loop.Now());
  if (checked.has_yielded) return false;
  if (std::exchange(awaits_consumers_, true)) return true;
  consumers.Wait(lifetime_.Guard([this] {
    awaits_consumers_ = false;
    AppendWaiting();
  }));
  return true;
}

// A partition whose majority has fallen behind must not hold the request memory of the others.
bool AppendQueue::MayWaitForTimeout(const CheckedBatch& checked) const {
  return checked.timeout >= kShortWait && host_.HasMajorityInSync();
}

void AppendQueue::Wait(CheckedBatch checked) {
  const std::size_t bytes = waiting_bytes_ + checked.batch.size();
  const bool full = !waiting_.empty() && bytes > kShortWaitBytesMax && !checked.marker &&
                    !MayWaitForTimeout(checked);
  if (full) return checked.done(NoRoomForBatch());
  if (waiting_.empty() || bytes <= kRecompressAheadBytes) Recompress(checked);
  waiting_bytes_ = bytes;
  waiting_.push_back(std::move(checked));
  if (waiting_.size() > 1) return;
  environment_.loop.Cancel(expiry_timer_);
  expiry_timer_ = environment_.loop.RunAfter(kExpiryPeriod, [this] { ExpireWaiting(); });
  JoinJournalWaiters();
  if (uses_reserve_) ConfirmForReserve();
}

bool AppendQueue::NeedsSharedRoom() const {
  if (waiting_.empty() || waiting_.front().recompressed) return false;
  if (environment_.journal_waiters->others_are_first()) return true;
  const raft::WriteAccount& account = log_.group()->account();
  const std::size_t bytes = account.BytesOf(waiting_.front().batch);
  return !account.HasToCommitFirst(bytes) &&
         (account.NeedsReserve(bytes) || !account.Admit(bytes, raft::EntriesOf::kOwnProposal));
}

void AppendQueue::JoinJournalWaiters() {
  if (among_journal_waiters_ || !NeedsSharedRoom()) return;
  among_journal_waiters_ = true;
  environment_.journal_waiters->Add([this, owner = lifetime_.watch()] {
    if (owner.ended()) return true;
    if (!AppendWaiting() && NeedsSharedRoom()) return false;
    among_journal_waiters_ = false;
    JoinJournalWaiters();
    return true;
  });
}

// It asks only for a batch that fits, which then also passes larger ones of other partitions.
void AppendQueue::ConfirmForReserve() {
  if (confirming_ || !NeedsSharedRoom()) return;
  const raft::WriteAccount& account = log_.group()->account();
  const std::size_t bytes = account.BytesOf(waiting_.front().batch);
  if (account.HasToCommitFirst(bytes) || !account.Admit(bytes, raft::EntriesOf::kOwnProposal))
    return;
  confirming_ = true;
  uses_reserve_ = false;
  log_.group()->ReadIndex(lifetime_.Guard([this](const Result<Index>& confirmed) {
    confirming_ = false;
    if (!confirmed) return;
    just_confirmed_ = true;
    AppendWaiting();
    just_confirmed_ = false;
  }));
}

bool AppendQueue::AppendWaiting() {
  bool advanced = false;
  while (!waiting_.empty()) {
    Recompress(waiting_.front());
    if (waiting_.front().recompressed && !waiting_.front().recompressed->is_there) break;
    // Its place stays taken. Whoever is answered may append more, which moves the queue.
    CheckedBatch first = std::move(waiting_.front());
    auto refused = first.recompressed ? TakeRecompressed(first) : std::nullopt;
    const std::size_t bytes = first.batch.size();
    if (!refused) refused = host_.Refuse(first.acks, first.despite_low_disk);
    if (!refused && !TryAppend(first)) {
      waiting_.front() = std::move(first);
      break;
    }
    waiting_.pop_front();
    waiting_bytes_ -= bytes;
    advanced = true;
    if (refused) first.done(std::move(*refused));
  }
  JoinJournalWaiters();
  return advanced;
}

// A batch that is being compressed does not expire, so that such work cannot pile up; nor does one
// that only waits for it within the same bound.
void AppendQueue::ExpireWaiting() {
  Loop& loop = environment_.loop;
  const bool compresses = !waiting_.empty() && waiting_.front().recompressed;
  std::size_t bytes_ahead = 0;
  std::set<std::uint64_t> failed_connections;
  std::vector<AppendDone> expired;
  for (CheckedBatch& checked : waiting_) {
    const bool spared = compresses && bytes_ahead < kRecompressAheadBytes;
    bytes_ahead += checked.batch.size();
    const Duration limit = MayWaitForTimeout(checked) ? checked.timeout : kShortWait;
    const bool follows_failed =
        checked.connection && failed_connections.contains(*checked.connection);
    if (spared || (!follows_failed && loop.Now() - checked.admitted < limit)) continue;
    if (checked.connection) failed_connections.insert(*checked.connection);
    waiting_bytes_ -= checked.batch.size();
    expired.push_back(std::exchange(checked.done, nullptr));
  }
  waiting_.EraseIf([](const CheckedBatch& checked) { return !checked.done; });
  const Duration period =
      environment_.journal_waiters->size() > kFewWaitersMax ? kShortWait : kExpiryPeriod;
  if (!waiting_.empty()) expiry_timer_ = loop.RunAfter(period, [this] { ExpireWaiting(); });
  for (AppendDone& done : expired) done(NoRoomForBatch());
  EndOverdueYields(waiting_, loop.Now());
  AppendWaiting();
  ConfirmForReserve();
}

void AppendQueue::Wake() {
  if (waiting_.empty()) return;
  const bool awaits_offer = among_journal_waiters_ && waiting_.front().connection && !uses_reserve_;
  if (awaits_offer || std::exchange(woken_, true)) return;
  environment_.loop.Post(lifetime_.Guard([this] {
    woken_ = false;
    AppendWaiting();
    if (uses_reserve_) ConfirmForReserve();
  }));
}

Queue<CheckedBatch> AppendQueue::TakeAll() {
  environment_.loop.Cancel(expiry_timer_);
  waiting_bytes_ = 0;
  return std::exchange(waiting_, {});
}

}  // namespace kronika::broker
