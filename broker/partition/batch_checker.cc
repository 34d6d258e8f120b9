// See batch_checker.h.
#include "broker/partition/batch_checker.h"

#include <algorithm>
#include <utility>

#include "base/precise_clock.h"

namespace kronika::broker {
namespace {

// A compressed byte takes about so many times as long to check as a plain one.
constexpr std::size_t kCompressedFactor = 64;
// In the smallest jobs. What a turn brings beyond it goes to the next worker.
constexpr std::size_t kJobSizeMax = 64;
// About what a waiting batch keeps in memory beside its bytes.
constexpr std::size_t kOverheadBytes = 1024;
// Longer than its request, so that the restore advances although its client asks again.
constexpr Duration kHeavyRestoreTimeout = std::chrono::minutes(10);

AppendResult NotDecompressed(const Error& why) {
  return {.error = KafkaError::kNotEnoughReplicas, .text = why.text + "; retry"};
}

std::size_t CostOf(const Slice& batch) {
  const auto header = wal::ParseBatchHeader(batch.bytes());
  const bool compressed = header && header->codec() != wal::Codec::kNone;
  return batch.size() * (compressed ? kCompressedFactor : 1);
}

}  // namespace

bool BatchChecker::Wants(const Slice& batch) {
  if (workers_ == nullptr) return false;
  if (!jobs_.empty()) return true;
  if (std::exchange(turn_, scope_.Now()) != scope_.Now()) cost_in_turn_ = 0;
  cost_in_turn_ += CostOf(batch);
  return IsForWorkers(workers_, cost_in_turn_);
}

void BatchChecker::Check(Slice batch, const BatchRules& rules, Done done, ChargeWork charge_work) {
  if (waiting_bytes_ >= kWaitingBytesMax ||
      (!open_ && filled_.IsReached({.bytes = kWaitingBytesMax}))) {
    return done(std::unexpected(AppendResult{
        .error = KafkaError::kNotEnoughReplicas,
        .text = "the leader is overloaded: too many batches are waiting for validation; retry"}));
  }
  if (!open_) {
    open_ = jobs_.emplace_back(std::make_shared<Job>());
    scope_.Post([this] { HandOver(); });
  }
  const std::size_t bytes = batch.size() + kOverheadBytes;
  open_->bytes += bytes;
  waiting_bytes_ += bytes;
  open_->cost += CostOf(batch);
  open_->items.push_back({.batch = std::move(batch),
                          .rules = rules,
                          .done = std::move(done),
                          .charge_work = std::move(charge_work)});
  if (open_->cost >= kJobSizeMax * workers_->job_bytes_min()) HandOver();
}

void BatchChecker::HandOver() {
  if (!open_) return;
  filled_.Take({.bytes = open_->bytes});
  queued_.push_back(std::exchange(open_, nullptr));
  RunQueued();
}

void BatchChecker::RunQueued() {
  if (queued_.empty() || running_ == kJobsAtOnce) return;
  const auto job = std::move(queued_.front());
  queued_.pop_front();
  ++running_;
  auto check = [&items = job->items] {
    for (Item& item : items) {
      const Instant start = item.charge_work ? PreciseNow() : Instant();
      item.verdict = CheckProducedBatch(std::move(item.batch), item.rules);
      if (item.charge_work) item.took = PreciseNow() - start;
    }
  };
  workers_->Run(check, scope_.Guard([this, job] {
    job->ended = true;
    --running_;
    RunQueued();
    TellEnded();
  }));
}

// A job leaves only when all of it is told: a batch that comes meanwhile stays behind it.
void BatchChecker::TellEnded() {
  while (!jobs_.empty() && jobs_.front()->ended) {
    for (Item& item : jobs_.front()->items) {
      if (item.charge_work) item.charge_work(item.took);
      item.done(std::move(item.verdict));
    }
    waiting_bytes_ -= jobs_.front()->bytes;
    filled_.Release({.bytes = jobs_.front()->bytes});
    jobs_.pop_front();
  }
}

void BatchChecker::CheckHeavy(GroupId partition, ProducedBatch batch, const AppendRequest& request,
                              Done done) {
  wal::HeavyReads::Task check{.partition = partition,
                              .bytes = batch.bytes.size(),
                              .timeout = std::chrono::milliseconds(request.timeout_ms),
                              .charge_work = request.charge_work};
  const auto verdict = std::make_shared<BatchOrRefusal>(std::move(batch));
  if ((*verdict)->unchecked) {
    check.work = [verdict](const std::atomic<bool>& cancelled) {
      BatchRules rules = *(*verdict)->unchecked;
      rules.decompression.light_only = false;
      rules.decompression.cancelled = &cancelled;
      *verdict = CheckProducedBatch(std::move((*verdict)->bytes), rules);
    };
  }
  check.done = [verdict, done = std::move(done)](const Status& checked) mutable {
    if (!checked) return done(std::unexpected(NotDecompressed(checked.error())));
    if (*verdict) (*verdict)->passed_heavy_checks = true;
    done(std::move(*verdict));
  };
  heavy_.Add(std::move(check));
}

void BatchChecker::CheckHeavyRestore(
    GroupId partition, Slices batches,
    std::move_only_function<void(std::optional<AppendResult>)> done) {
  wal::HeavyReads::Task check{.partition = partition, .timeout = kHeavyRestoreTimeout};
  for (const Slice& batch : batches) check.bytes += batch.size();
  const auto sound = std::make_shared<Status>();
  check.work = [sound, batches = std::move(batches)](const std::atomic<bool>& cancelled) {
    *sound = CheckRestoredRecords(batches, {.cancelled = &cancelled});
  };
  check.done = [sound, done = std::move(done)](const Status& checked) mutable {
    if (!checked) return done(NotDecompressed(checked.error()));
    if (*sound) return done(std::nullopt);
    done(AppendResult{.error = KafkaError::kInvalidRecord, .text = sound->error().text});
  };
  heavy_.Add(std::move(check));
}

}  // namespace kronika::broker
