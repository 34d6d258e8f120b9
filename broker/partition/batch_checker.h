// BatchChecker: checks producers' batches for all partitions of a shard. With workers it hands
// them what a turn brings beyond a little, so that the loop neither sums nor decompresses it.
//
// On the shard's loop.
// 1. Verdicts are told in the order of the calls, whichever job ends first: a producer's batches
//    reach their partition in the order in which they were sent.
// 2. Batches wait here even after their request has timed out, so they have a bound of their own.
//    It holds for all shards together.
// 3. A job may take long, so these workers do nothing else. Few jobs are with them at a time, and a
//    stop waits only for those.
// 4. Heavy batches take another way, behind this one (wal/heavy_reads.h).
#pragma once

#include <deque>
#include <functional>
#include <memory>
#include <vector>

#include "base/limits/shared_limit.h"
#include "base/scope.h"
#include "base/workers.h"
#include "broker/partition/batch_validation.h"
#include "wal/heavy_reads.h"

namespace kronika::broker {

class BatchChecker {
 public:
  using Done = std::move_only_function<void(BatchOrRefusal)>;

  static constexpr std::size_t kJobsAtOnce = 8;
  static constexpr std::size_t kWaitingBytesMax = std::size_t{512} << 20;

  // `workers` may be null.
  BatchChecker(Loop& loop, Workers* workers, const SharedUsage& waiting = {},
               const SharedUsage& heavy = {})
      : workers_(workers), filled_(loop, waiting), heavy_(loop, heavy), scope_(loop) {}

  // False: the caller checks `batch` at once. True: it calls Check().
  bool Wants(const Slice& batch);
  // `done` runs in a later turn, unless this object ends first; inside the call with a retriable
  // refusal, if too much waits.
  void Check(Slice batch, const BatchRules& rules, Done done, ChargeWork charge_work = nullptr);

  // For the result of a check with `light_only`. True: the caller has to call CheckHeavy().
  bool NeedsHeavyCheck(GroupId partition, const ProducedBatch& batch) const {
    return !batch.passed_heavy_checks && (batch.unchecked || heavy_.HoldsBatchesOf(partition));
  }
  // `done` runs as that of Check(), here and below.
  void CheckHeavy(GroupId partition, ProducedBatch batch, const AppendRequest& request, Done done);
  // CheckRestoredRecords() without limits. `done` gets the refusal, if any.
  void CheckHeavyRestore(GroupId partition, Slices batches,
                         std::move_only_function<void(std::optional<AppendResult>)> done);
  // For the searches by time of the same shard.
  wal::HeavyReads& heavy_reads() { return heavy_; }

 private:
  struct Item {
    Slice batch;
    BatchRules rules;
    Done done;
    ChargeWork charge_work;
    BatchOrRefusal verdict = {};
    Duration took = {};  // only with `charge_work`
  };
  struct Job {
    std::vector<Item> items;
    std::size_t cost = 0;
    std::size_t bytes = 0;
    bool ended = false;
  };
  void HandOver();
  void RunQueued();
  void TellEnded();

  Workers* const workers_;
  std::deque<std::shared_ptr<Job>> jobs_;    // oldest first
  std::shared_ptr<Job> open_;                // the last of them, while it is filled
  std::deque<std::shared_ptr<Job>> queued_;  // those that are filled, and not with a worker yet
  std::size_t running_ = 0;
  std::size_t waiting_bytes_ = 0;
  SharedLimit filled_;  // the bytes of the jobs but `open_`, so that no single batch takes a lock
  Instant turn_;
  std::size_t cost_in_turn_ = 0;
  wal::HeavyReads heavy_;
  Scope scope_;
};

}  // namespace kronika::broker
