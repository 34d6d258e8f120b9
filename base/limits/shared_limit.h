// Limits that hold for several loops together. One loop alone may use all of such a limit. They can
// be exceeded in the ways said below, so no safety rule may rest on them.
//
// The loops have one clock origin. No loop wakes another: a waiter asks again after a short time.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <utility>

#include "base/locked.h"
#include "base/scope.h"

namespace kronika {

struct Usage {
  std::uint64_t jobs = 0;
  std::uint64_t bytes = 0;
};

struct UsageMax {
  std::uint64_t jobs = UINT64_MAX;
  std::uint64_t bytes = UINT64_MAX;
};

// SharedUsage: the table of what each loop holds of one limit. Copies refer to the same table.
class SharedUsage {
 public:
  // Without a table: each SharedLimit counts for itself, and needs neither a lock nor a timer.
  SharedUsage() = default;
  static SharedUsage ForSeveralLoops();

 private:
  friend class SharedLimit;
  struct Table;
  std::shared_ptr<Locked<Table>> table_;
};

// SharedLimit: one loop's part in a limit on jobs and bytes. On that loop.
// 1. A loop that TryTake() has refused waits in line. What it asked for is kept free of later ones,
//    as long as it asks again within kPlaceKept.
// 2. What a loop holds stops counting for the others when this object ends, and while the loop has
//    not run for kStalledAfter.
class SharedLimit {
 public:
  static constexpr Duration kPlaceKept = std::chrono::milliseconds(500);
  static constexpr Duration kStalledAfter = std::chrono::seconds(5);

  explicit SharedLimit(Loop& loop, const SharedUsage& usage = {});
  ~SharedLimit();

  // False: it does not fit now. More bytes than `max` fit while no other bytes are held.
  bool TryTake(Usage amount, UsageMax max);
  // After a refusal. It does nothing without a table, or while an earlier `retry` is pending.
  void RetryAfter(Duration pause, Thunk retry);
  // For work that does not wait in line, and that calls Take() unless the limit is reached. A loop
  // that holds nothing never finds it reached, so each may exceed it by one piece of work.
  bool IsReached(UsageMax max) const;
  void Take(Usage amount);
  void Release(Usage amount);

  const Usage& own() const { return own_; }
  Usage Total() const;
  bool OthersWait() const;

 private:
  void Publish();
  void RenewWhileHeld();

  const std::shared_ptr<Locked<SharedUsage::Table>> table_;
  std::uint64_t row_ = 0;
  Usage own_;
  bool renewal_is_set_ = false;
  bool retry_is_set_ = false;
  Scope scope_;
};

// SharedPace: a rate for work that is served in the order of asking. Any thread; copies share it.
class SharedPace {
 public:
  // Reserves `length` behind all earlier reservations, and returns the wait until it begins.
  Duration Reserve(Instant now, Duration length) const {
    return reserved_until_->With([&](Instant& until) {
      const Instant begins = std::max(until, now);
      until = begins + length;
      return begins - now;
    });
  }

 private:
  std::shared_ptr<Locked<Instant>> reserved_until_ = std::make_shared<Locked<Instant>>();
};

// RateWaiter: one loop's claim on a rate whose budget may be overdrawn, and is then repaid.
//
// All waiters wake when the budget returns, and the fastest loop would take it each time. So a loop
// that has waited while another one found budget may overdraw it once. Used under the rate's lock.
class RateWaiter {
 public:
  // `wait` is what the budget demands. `round` is kept with the budget, and only changed here.
  Duration Wait(Duration wait, std::uint64_t& round) {
    if (wait <= Duration::zero()) {
      ++round;
      refused_in_.reset();
      return Duration::zero();
    }
    if (refused_in_.value_or(round) != round) return Duration::zero();
    refused_in_ = round;
    return wait;
  }
  void OnSpent() { refused_in_.reset(); }

 private:
  std::optional<std::uint64_t> refused_in_;
};

}  // namespace kronika
