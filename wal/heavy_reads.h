// HeavyReads: reads the records of heavy batches (record_reader.h) on a background thread, so that
// a megabyte which expands to gigabytes holds up neither a loop nor other partitions.
//
// On the shard's loop.
// 1. A broker runs one task at a time, so all of them together hold one record in memory.
// 2. The batches that reach a partition behind a heavy one wait for it, and keep their order.
// 3. A task ends with its timeout. Those that wait for it then fail with it, so none overtakes its
//    retry. A full queue refuses inside the call. Both are kBusy.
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

namespace kronika::wal {

class HeavyReads {
 public:
  static constexpr std::size_t kWaitingBytesMax = std::size_t{64} << 20;

  struct Task {
    GroupId partition = {};  // whose batches wait for it; by default nobody's
    std::size_t bytes = 0;
    Duration timeout = {};
    std::function<void(Duration)> charge_work = nullptr;  // may be null
    // Runs on another thread, and stops early once `cancelled` is set. Null: the batch is checked,
    // and only waits for those before it.
    std::function<void(const std::atomic<bool>& cancelled)> work = nullptr;
    // Without an error, `work` has run to its end. Not called if this object ends first.
    Callback<void> done;
  };

  HeavyReads(Loop& loop, const SharedUsage& running) : running_(loop, running), scope_(loop) {}
  ~HeavyReads();

  bool HoldsBatchesOf(GroupId partition) const { return last_of_.contains(partition); }
  // A task without work needs HoldsBatchesOf().
  void Add(Task task);

 private:
  struct Job {
    std::vector<Task> tasks;  // the heavy one, and those that wait for it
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

}  // namespace kronika::wal
