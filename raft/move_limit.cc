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

TokenBucket MoveLimit::Unlimited() {
  return {kUnlimitedRate, std::chrono::seconds(1), Instant{}};
}

void MoveLimit::Set(MoveRates rates) {
  all_.set_rate(static_cast<double>(rates.all));
  for (auto& [broker, bucket] : to_) bucket.set_rate(kUnlimitedRate);
  for (const auto& [broker, rate] : rates.to)
    to_.try_emplace(broker, Unlimited()).first->second.set_rate(static_cast<double>(rate));
}

Duration MoveLimit::WaitFor(BrokerId to, Instant now) {
  const auto own = to_.find(to);
  return std::max(WaitForTokens(all_, now),
                  own == to_.end() ? Duration::zero() : WaitForTokens(own->second, now));
}

void MoveLimit::Spend(BrokerId to, std::size_t bytes) {
  bytes_ += bytes;
  const auto spend = [&](TokenBucket& bucket) {
    if (bucket.rate() != kUnlimitedRate) bucket.Take(static_cast<double>(bytes));
  };
  spend(all_);
  if (const auto own = to_.find(to); own != to_.end()) spend(own->second);
}

Duration MoveLimit::Take(BrokerId to, std::size_t bytes, Instant now) {
  const Duration wait = WaitFor(to, now);
  if (wait == Duration::zero()) Spend(to, bytes);
  return wait;
}

}  // namespace kronika::raft
