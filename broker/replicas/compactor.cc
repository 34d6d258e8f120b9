// See compactor.h.
#include "broker/replicas/compactor.h"

#include <ranges>
#include <utility>

#include "base/plural.h"
#include "base/steps.h"
#include "broker/partition/log_upkeep.h"

namespace kronika::broker {
namespace {

constexpr Duration kAfterFailure = std::chrono::minutes(1);
constexpr Duration kAfterUnreadable = std::chrono::hours(1);
constexpr Duration kBetweenPasses = std::chrono::milliseconds(10);
constexpr Duration kRetryCompactionTurn = std::chrono::milliseconds(100);

// A pass needs room. And it replaces the segments, so a move to another disk would never end.
bool HasToWait(Replica& replica) {
  if (replica.log().disk() != nullptr && replica.log().disk()->low()) return true;
  const auto move = replica.Place().move;
  return move && move->is_copying;
}

}  // namespace

Compactor::Compactor(Environment environment) : environment_(std::move(environment)) {
  LookAfter(std::chrono::milliseconds(environment_.settings.cleaner_backoff_ms));
}

void Compactor::SetSettings(const metadata::BrokerSettings& settings) {
  const bool other_pause = environment_.settings.cleaner_backoff_ms != settings.cleaner_backoff_ms;
  environment_.settings = settings;
  if (!other_pause || counters_.running || search_) return;
  scope_.Cancel(timer_);
  LookAfter(std::chrono::milliseconds(settings.cleaner_backoff_ms));
}

FailingCompactions Compactor::SummarizeFailures() const {
  FailingCompactions out{.count = failures_.size()};
  for (const auto& [group, failure] : failures_ | std::views::take(FailingCompactions::kLinesMax))
    out.first.emplace(group, failure.text);
  return out;
}

// Those whose replica has gone, or whose topic is compacted no more. A search finds the others.
void Compactor::ForgetSettledFailures() {
  std::erase_if(failures_, [this](const auto& failed) {
    Replica* partition = FindWalked(environment_.first_from, failed.first);
    return partition == nullptr || !partition->log().settings().compacts;
  });
}

// Every search and every pass ends here, and with it this shard's turn.
void Compactor::LookAfter(Duration pause) {
  passes_.Release(passes_.own());
  timer_ = scope_.RunAfter(pause, [this] { Look(); });
}

void Compactor::Look() {
  ForgetSettledFailures();
  search_ = Search{};
  RunInSteps(scope_, "the search for a log to compact", [this] { return Step(); });
}

bool Compactor::Step() {
  const Instant now = environment_.loop.Now();
  const auto weigh = [&](GroupId group, Replica& partition) {
    const auto plan = PlanCompaction(partition.log());
    if (plan && !plan->due) failures_.erase(group);
    if (!plan || !plan->due || HasToWait(partition)) return;
    if (auto held = failures_.find(group); held != failures_.end() && now < held->second.retry_at)
      return;
    if (search_->dirtiest && plan->dirty_ratio() <= search_->dirty_ratio) return;
    search_->dirtiest = group;
    search_->dirty_ratio = plan->dirty_ratio();
    search_->end_offset = partition.log().high_watermark();
  };
  if (!search_->walk.Step(environment_.first_from, weigh)) return false;
  if (search_->dirtiest) {
    AwaitTurn();
  } else {
    Begin(std::nullopt);
  }
  return true;
}

// Before the gate is asked, because its permit is good for one turn of the loop.
void Compactor::AwaitTurn() {
  if (!passes_.TryTake({.jobs = 1}, {.jobs = 1}))
    return passes_.RetryAfter(kRetryCompactionTurn, [this] { AwaitTurn(); });
  environment_.gate.Confirm(scope_.Guard([this](DeletionGate::Answer permit) { Begin(permit); }));
}

void Compactor::Begin(const DeletionGate::Answer& permit) {
  const Search search = *std::exchange(search_, std::nullopt);
  const std::optional<GroupId> group = search.dirtiest;
  if (!permit || !permit->now_ms())
    return LookAfter(std::chrono::milliseconds(environment_.settings.cleaner_backoff_ms));
  // Planned again: the log or its configs may have changed since the search came by.
  Replica* partition = FindWalked(environment_.first_from, *group);
  const auto plan = partition ? PlanCompaction(partition->log(), search.end_offset) : std::nullopt;
  if (!plan || !plan->due || HasToWait(*partition)) return LookAfter(kBetweenPasses);
  CompactionBudget budget{
      .map_bytes_max = static_cast<std::size_t>(environment_.settings.cleaner_map_bytes),
      .bytes_per_second =
          static_cast<std::uint64_t>(environment_.settings.cleaner_bytes_per_second)};
  if (environment_.rng) budget.seed = {environment_.rng->Next(), environment_.rng->Next()};
  auto ended = scope_.Guard(
      [this, group = *group, began = environment_.loop.Now(),
       directory = partition->log().directory()](Result<wal::CompactionOutcome> outcome) {
        Ended(group, directory, began, outcome);
      });
  counters_.running = true;
  CompactLog(partition->log(), *permit, budget, *plan, std::move(ended));
}

void Compactor::Ended(GroupId group, const std::string& directory, Instant began,
                      const Result<wal::CompactionOutcome>& outcome) {
  counters_.running = false;
  const Instant now = environment_.loop.Now();
  if (outcome) {
    failures_.erase(group);
    const auto& done = *outcome;
    ++counters_.passes;
    counters_.bytes_read += done.bytes_before;
    counters_.bytes_kept += done.bytes_after;
    counters_.records_removed += done.records_seen - done.records_kept;
    environment_.log.Info(
        "{}: compacted to offset {}: kept {} of {} and {} of {} bytes, in {} ms{}", directory,
        done.cleaned_to, done.records_kept, Plural(done.records_seen, "record"), done.bytes_after,
        done.bytes_before,
        std::chrono::duration_cast<std::chrono::milliseconds>(now - began).count(),
        done.map_was_full ? "; the key map was full, so the next pass will continue from there"
                          : "");
    return LookAfter(kBetweenPasses);
  }
  const ErrorCode code = outcome.error().code;
  if (code != ErrorCode::kShutdown && code != ErrorCode::kBusy) {
    ++counters_.failed;
    Failure& failure = failures_[group];
    failure = {now + (code == ErrorCode::kUnsupported ? kAfterUnreadable : kAfterFailure),
               fmt::format("{}: compaction failed: {}; it will be retried", directory,
                           outcome.error().Describe())};
    environment_.log.Warn("{}", failure.text);
  }
  LookAfter(code == ErrorCode::kBusy
                ? std::chrono::milliseconds(environment_.settings.cleaner_backoff_ms)
                : kBetweenPasses);
}

}  // namespace kronika::broker
