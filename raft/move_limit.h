// MoveLimit: how many bytes a second go to replicas that are being added. On the manager's loop.
//
// 1. Only learners are held up: a voter that catches up is never slower for it, and what a move
//    brings is counted from its first byte.
// 2. A message may go while there is any budget, whatever its size; what it takes too much is made
//    up for before the next. Unused budget lasts a second.
// 3. The shards of a broker share the budget. Each counts the bytes that it has sent itself.
#pragma once

#include <cstdint>
#include <limits>
#include <map>
#include <memory>
#include <utility>

#include "base/ids.h"
#include "base/limits/shared_limit.h"
#include "base/locked.h"
#include "base/token_bucket.h"

namespace kronika::raft {

inline constexpr std::int64_t kNoRate = std::numeric_limits<std::int64_t>::max();

struct MoveRates {
  std::int64_t all = kNoRate;                // bytes a second, to all brokers together
  std::map<BrokerId, std::int64_t> to = {};  // to single ones
};

struct MoveBudget {
  struct Bucket {
    TokenBucket tokens{static_cast<double>(kNoRate), std::chrono::seconds(1), Instant{}};
    std::uint64_t round = 0;  // for RateWaiter
  };
  Bucket all;
  std::map<BrokerId, Bucket> to;
  Instant now;  // the latest of any loop, so that no bucket's time goes back
};
using SharedMoveBudget = std::shared_ptr<Locked<MoveBudget>>;

class MoveLimit {
 public:
  MoveLimit() = default;
  explicit MoveLimit(SharedMoveBudget budget) : budget_(std::move(budget)) {}

  void Set(MoveRates rates);
  // How long `bytes` to that broker have to wait; zero: they are counted and may go.
  Duration Take(BrokerId to, std::size_t bytes, Instant now);
  // Counts what goes in any case.
  void Spend(BrokerId to, std::size_t bytes);
  Duration WaitFor(BrokerId to, Instant now);
  // Everything that went, since the start.
  std::uint64_t bytes() const { return bytes_; }

 private:
  SharedMoveBudget budget_ = std::make_shared<Locked<MoveBudget>>();
  RateWaiter waiter_for_all_;
  std::map<BrokerId, RateWaiter> waiters_;
  std::uint64_t bytes_ = 0;
};

}  // namespace kronika::raft
