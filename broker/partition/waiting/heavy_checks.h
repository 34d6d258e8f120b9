// HeavyChecks: reads the records of heavy batches (wal/record_reader.h) on a background thread, so
// that a megabyte which expands to gigabytes holds up neither a loop nor other partitions.
//
// On the shard's loop.
// 1. A broker runs one check at a time, so all of them together hold one record in memory.
// 2. The batches that reach a partition behind a heavy one wait for it, and keep their order.
// 3. A check ends with its request's timeout. Those that wait for it then fail with it, so none
//    overtakes its retry. A full queue refuses inside the call. Both are kBusy.
#pragma once

#include <atomic>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <vector>

#include "base/ids.h"
#include "base/limits/shared_limit.h"
#include "base/result.h"
#include "base/scope.h"

namespace kronika::broker {

class HeavyChecks {
 public:
  static constexpr std::size_t kWaitingBytesMax = std::size_t{64} << 20;

  struct Check {
    GroupId partition;
    std::size_t bytes = 0;
    Duration timeout = {};
    std::function<void(Duration)> charge_work = nullptr;  // may be null
    // Runs on another thread, and stops early once `cancelled` is set. Null: the batch is checked,
    // and only waits for those before it.
    std::function<void(const std::atomic<bool>& cancelled)> work = nullptr;
    // Without an error, `work` has run to its end. Not called if this object ends first.
    Callback<void> done;
  };

  HeavyChecks(Loop& loop, const SharedUsage& running) : running_(loop, running), scope_(loop) {}
  ~HeavyChecks();

  bool HoldsBatchesOf(GroupId partition) const { return last_of_.contains(partition); }
  // A check without work needs HoldsBatchesOf().
  void Add(Check check);

 private:
  struct Job {
    std::vector<Check> checks;  // the heavy one, and those that wait for it
    Instant deadline;
    std::shared_ptr<std::atomic<bool>> cancelled = std::make_shared<std::atomic<bool>>(false);
  };
  void RunFirst();
  void FinishFirst();

  std::deque<Job> jobs_;
  std::map<GroupId, Job*> last_of_;
  std::size_t waiting_bytes_ = 0;
  SharedLimit running_;
  Scope scope_;
};

}  // namespace kronika::broker
