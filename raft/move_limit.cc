#include "raft/move_limit.h"

#include <algorithm>
#include <chrono>

namespace kronika::raft {
namespace {

constexpr auto kUnlimitedRate = static_cast<double>(kNoRate);

Duration WaitForTokens(TokenBucket& bucket, Instant now) {
  if (bucket.rate() == kUnlimitedRate) return Duration::zero();
  bucket.Refill(now);
  const double tokens = bucket.Tokens(now);
  if (tokens > 0) return Duration::zero();
  return std::chrono::ceil<Duration>(std::chrono::duration<double>((1 - tokens) / bucket.rate()));
}

}  // namespace

void MoveLimit::Set(MoveRates rates) {
  budget_->With([&](MoveBudget& budget) {
    budget.all.tokens.set_rate(static_cast<double>(rates.all));
    for (auto& [broker, bucket] : budget.to) bucket.tokens.set_rate(kUnlimitedRate);
    for (const auto& [broker, rate] : rates.to)
      budget.to[broker].tokens.set_rate(static_cast<double>(rate));
  });
}

Duration MoveLimit::WaitFor(BrokerId to, Instant now) {
  return budget_->With([&](MoveBudget& budget) {
    budget.now = std::max(budget.now, now);
    const auto wait = [&](MoveBudget::Bucket& bucket, RateWaiter& waiter) {
      return waiter.Wait(WaitForTokens(bucket.tokens, budget.now), bucket.round);
    };
    const auto own = budget.to.find(to);
    return std::max(wait(budget.all, waiter_for_all_),
                    own == budget.to.end() ? Duration::zero() : wait(own->second, waiters_[to]));
  });
}

void MoveLimit::Spend(BrokerId to, std::size_t bytes) {
  bytes_ += bytes;
  const auto spend = [&](MoveBudget::Bucket& bucket, RateWaiter& waiter) {
    if (bucket.tokens.rate() != kUnlimitedRate) bucket.tokens.Take(static_cast<double>(bytes));
    waiter.OnSpent();
  };
  budget_->With([&](MoveBudget& budget) {
    spend(budget.all, waiter_for_all_);
    if (const auto own = budget.to.find(to); own != budget.to.end())
      spend(own->second, waiters_[to]);
  });
}

Duration MoveLimit::Take(BrokerId to, std::size_t bytes, Instant now) {
  const Duration wait = WaitFor(to, now);
  if (wait == Duration::zero()) Spend(to, bytes);
  return wait;
}

}  // namespace kronika::raft
