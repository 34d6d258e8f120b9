// Retention: lets the leaders here delete what retention.ms and retention.bytes let go, every
// `log.retention.check.interval.ms`. On the shard's loop.
//
// Source: SAFETY C6, C11.
// 1. Only a leader decides, by moving its log's start; that is an entry as any other, and every
//    replica frees its files by itself.
// 2. A check finds what has expired, has the gate confirm the metadata, and deletes as much of it
//    as has still expired then: somebody may have raised a limit.
// 3. The log says what goes before it does.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <utility>

#include "base/log.h"
#include "base/loop.h"
#include "broker/model/deletion_gate.h"
#include "broker/replicas/log_walk.h"

namespace kronika::broker {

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
    DeletionGate& gate;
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
    std::deque<std::pair<GroupId, wal::Expiry>> expired;
    std::size_t partitions = 0;  // of which something goes
    std::uint64_t untold_bytes = 0;
  };
  void LookLater();
  void OnTimer();
  void Look();
  // Both are true at their end.
  bool FindSomeExpired();
  bool DeleteSome();
  void Delete(Replica& partition, const wal::Expiry& expiry);
  void EndCheck(bool was_refused);

  Environment environment_;
  RetentionCounters counters_;
  bool was_refused_ = false;      // the last check; the next one comes soon
  std::shared_ptr<Check> check_;  // that is under way
  Instant next_;
  TimerId timer_;
};

}  // namespace kronika::broker
