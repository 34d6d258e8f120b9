// Retention: lets the leaders here delete what retention.ms and retention.bytes let go, every
// `log.retention.check.interval.ms`. On the broker's loop.
//
// Source: SAFETY C6, C11.
// 1. Only a leader decides, by moving its log's start; that is an entry as any other, and every
//    replica frees its files by itself.
// 2. Nothing is decided while the wall clock is in doubt (ClockDoubt), or by metadata that may
//    be old: somebody may have raised a limit.
// 3. The log says what goes before it does.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/log.h"
#include "base/loop.h"
#include "broker/replicas/log_walk.h"

namespace kronika::broker {

// Whether this broker's wall clock may decide what is old enough to be deleted. A clock that is
// wrong for a minute would delete for good what nobody wanted to lose; records that stay an hour
// longer harm nobody.
// 1. A majority of the clocks that are heard now, this one included, agree with it.
// 2. For kSettles after it jumped, against the steady clock, it decides nothing, whoever agrees:
//    brokers of one machine jump together.
class ClockDoubt {
 public:
  static constexpr std::int64_t kAgreeMs = 60'000;
  static constexpr Duration kSettles = std::chrono::hours(1);

  // To be asked before each decision: a jump is seen between two calls. `ahead_ms`: by how much the
  // clocks of other brokers are ahead of this one. Empty: there is no doubt; else the reason, for
  // people.
  std::string Look(Instant now, std::int64_t wall_ms, const std::vector<std::int64_t>& ahead_ms);

 private:
  struct Reading {
    Instant at;
    std::int64_t wall_ms = 0;
  };
  struct Jump {
    Instant at;
    std::int64_t by_ms = 0;
  };
  std::optional<Reading> last_;
  std::optional<Jump> jump_;
};

struct RetentionCounters {
  std::uint64_t segments = 0;  // that leaders here let go
  std::uint64_t bytes = 0;
};

class Retention {
 public:
  struct Environment {
    Loop& loop;
    Log& log;
    std::int64_t check_interval_ms = 300'000;
    // Whether every broker knows what a moved log start is.
    std::function<bool()> allowed;
    // Why the metadata may be old; empty: it is what the cluster decided last.
    std::function<std::string()> old_metadata;
    std::function<std::vector<std::int64_t>()> clocks_ahead_ms;
    FirstReplicaFrom first_from;
    // The disk is short of room: it is looked every 10 s at least.
    std::function<bool()> hurries = nullptr;
  };
  explicit Retention(Environment environment);
  ~Retention() { environment_.loop.Cancel(timer_); }

  const RetentionCounters& counters() const { return counters_; }

 private:
  struct Check {
    LogWalk walk;
    std::size_t partitions = 0;  // of which something goes
    std::uint64_t untold_bytes = 0;
  };
  void LookLater();
  void OnTimer();
  void Look();
  bool MayDecide();
  // True: the check is over.
  bool Step();
  void Expire(Replica& partition);

  Environment environment_;
  ClockDoubt doubt_;
  RetentionCounters counters_;
  std::string told_;              // why nothing was decided last
  std::shared_ptr<Check> check_;  // that is under way
  Instant next_;
  TimerId timer_;
};

}  // namespace kronika::broker
