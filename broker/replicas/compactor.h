// Compactor: which of a shard's logs is compacted next, one at a time.
//
// On the shard's loop. Looks every `log.cleaner.backoff.ms`, and again at once while there is
// something due: first the log with the largest share of dirty bytes.
// 1. One pass at a time in a broker: its memory and its reading are bounded by the two settings.
//    The shards take turns.
// 2. A pass that fails changes nothing; its log waits a minute, one whose records cannot be read an
//    hour. Health names it until a pass succeeds, or none is due any more.
// 3. While the disk is nearly full no pass begins: it needs room for a run of segments first.
// 4. A pass takes only records that were there before the gate confirmed the topic's policy. It
//    dates and removes tombstones, so it is a rule by time.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "base/limits/shared_limit.h"
#include "base/log.h"
#include "base/rng.h"
#include "base/scope.h"
#include "broker/model/deletion_gate.h"
#include "broker/model/failing_compactions.h"
#include "broker/replicas/log_walk.h"
#include "metadata/configs/broker_configs.h"

namespace kronika::broker {

struct CompactionCounters {
  bool running = false;  // a pass is under way
  std::uint64_t passes = 0;
  std::uint64_t failed = 0;
  std::uint64_t bytes_read = 0;  // of segments that were rewritten
  std::uint64_t bytes_kept = 0;
  std::uint64_t records_removed = 0;
};

class Compactor {
 public:
  struct Environment {
    Loop& loop;
    Log& log;
    Rng* rng = nullptr;  // none: hashes have no secret
    metadata::BrokerSettings settings;
    FirstReplicaFrom first_from;
    DeletionGate& gate;
    SharedUsage passes = {};
  };
  explicit Compactor(Environment environment);

  const CompactionCounters& counters() const { return counters_; }
  FailingCompactions SummarizeFailures() const;
  // From now on, also for a pause that has begun.
  void SetSettings(const metadata::BrokerSettings& settings);

 private:
  struct Search {
    LogWalk walk;
    std::optional<GroupId> dirtiest;
    double dirty_ratio = 0;
    std::int64_t end_offset = 0;  // of the dirtiest log
  };
  struct Failure {
    Instant retry_at;
    std::string text;
  };
  void ForgetSettledFailures();
  void LookAfter(Duration pause);
  void Look();
  // True: the search is over.
  bool Step();
  void AwaitTurn();
  void Begin(const DeletionGate::Answer& permit);
  void Ended(GroupId group, const std::string& directory, Instant began,
             const Result<wal::CompactionOutcome>& outcome);

  Environment environment_;
  CompactionCounters counters_;
  std::map<GroupId, Failure> failures_;  // of each log's last pass
  std::optional<Search> search_;         // that is under way
  TimerId timer_;
  SharedLimit passes_{environment_.loop, environment_.passes};
  Scope scope_{environment_.loop};
};

}  // namespace kronika::broker
