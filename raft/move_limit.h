// MoveLimit: how many bytes a second go to replicas that are being added. On the manager's loop.
//
// 1. Only learners are held up: a voter that catches up is never slower for it, and what a move
//    brings is counted from its first byte.
// 2. A message may go while there is any budget, whatever its size; what it takes too much is made
//    up for before the next. Unused budget lasts a second.
#pragma once

#include <cstdint>
#include <limits>
#include <map>

#include "base/ids.h"
#include "base/token_bucket.h"

namespace kronika::raft {

inline constexpr std::int64_t kNoRate = std::numeric_limits<std::int64_t>::max();

struct MoveRates {
  std::int64_t all = kNoRate;                // bytes a second, to all brokers together
  std::map<BrokerId, std::int64_t> to = {};  // to single ones
};

class MoveLimit {
 public:
  void Set(MoveRates rates);
  // How long `bytes` to that broker have to wait; zero: they are counted and may go.
  Duration Take(BrokerId to, std::size_t bytes, Instant now);
  // Counts what goes in any case.
  void Spend(BrokerId to, std::size_t bytes);
  Duration WaitFor(BrokerId to, Instant now);
  // Everything that went, since the start.
  std::uint64_t bytes() const { return bytes_; }

 private:
  static TokenBucket Unlimited();

  TokenBucket all_ = Unlimited();
  std::map<BrokerId, TokenBucket> to_;
  std::uint64_t bytes_ = 0;
};

}  // namespace kronika::raft
