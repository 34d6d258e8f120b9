// CallBatcher: hands small disk calls to a pool as few jobs (docs/decisions/0063). A *batch* is
// what one thread takes at once. A *lane* is a queue with its own share of the pool's threads.
//
// Called on the loop.
// 1. A call starts at once if its lane is idle or it fills a batch. Others start after the turn.
// 2. No lane waits for another. A call that hangs holds up its batch and one thread.
// 3. A batch completes in order, a few calls in each turn. Calls are destroyed on the loop.
#pragma once

#include <array>
#include <atomic>
#include <cstdint>
#include <deque>
#include <memory>
#include <mutex>
#include <vector>

#include "base/disk/group_sync.h"
#include "base/lifetime.h"
#include "base/runtime/worker_pool.h"

namespace kronika {

struct SyncCounts {
  std::atomic<std::uint64_t> syncs = 0;
  std::atomic<std::uint64_t> groups = 0;
};

enum class DiskLane : std::uint8_t {
  kUnsynced,
  kSyncs,
  kSyncedWrites,  // producers wait for these
};

struct DiskCall {
  std::move_only_function<Status()> work = nullptr;  // on the pool; optional
  SyncTarget sync = {};                              // synced if `work` succeeds; may name nothing
  std::uint64_t bytes = 0;
  Done<void> done;
};

class CallBatcher {
 public:
  static constexpr std::size_t kThreads = 12;  // of all lanes
  static constexpr std::uint64_t kBatchBytesMax = 1 << 20;

  CallBatcher(Loop& loop, std::shared_ptr<WorkerPool> pool, std::shared_ptr<const PosixRoot> root,
              std::shared_ptr<SyncCounts> counts);
  // Waits for all calls.
  ~CallBatcher();

  void Submit(DiskLane kind, DiskCall call);
  // Starts the calls that wait for the end of the turn.
  void Flush();

 private:
  struct Lane {
    DiskLane kind = DiskLane::kUnsynced;
    std::size_t calls_max = 0;  // in a batch
    std::size_t free_threads = 0;
    std::deque<DiskCall> queue = {};
    // These two belong to the loop.
    std::vector<DiskCall> gathered = {};
    std::size_t unfinished = 0;
  };

  void Dispatch(Lane& lane);
  // The next three run on the pool. An empty batch gives the thread back.
  std::vector<DiskCall> TakeBatch(Lane& lane);
  void Execute(DiskLane kind, std::vector<DiskCall>& batch);
  void PostCompletions(Lane& lane, std::vector<DiskCall>& batch);

  Loop& loop_;
  const std::shared_ptr<WorkerPool> pool_;
  const std::shared_ptr<SyncCounts> counts_;
  GroupSync group_sync_;
  std::mutex mutex_;  // guards each lane's `queue` and `free_threads`
  std::array<Lane, 3> lanes_;
  bool flush_posted_ = false;
  Lifetime lifetime_;
};

}  // namespace kronika
