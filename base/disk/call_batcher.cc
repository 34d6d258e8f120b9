#include "base/disk/call_batcher.h"

#include <algorithm>
#include <iterator>
#include <utility>

namespace kronika {

CallBatcher::CallBatcher(Loop& loop, std::shared_ptr<WorkerPool> pool,
                         std::shared_ptr<const PosixRoot> root, std::shared_ptr<SyncCounts> counts)
    : loop_(loop),
      pool_(std::move(pool)),
      counts_(std::move(counts)),
      group_sync_(std::move(root)),
      lanes_{Lane{.kind = DiskLane::kUnsynced, .calls_max = 64, .free_threads = 4},
             Lane{.kind = DiskLane::kSyncs, .calls_max = 64, .free_threads = 2},
             // The kernel merges cache flushes only if they come from different threads.
             Lane{.kind = DiskLane::kSyncedWrites,
                  .calls_max = group_sync_.has_write_cache() ? 4U : 32U,
                  .free_threads = 6}} {}

CallBatcher::~CallBatcher() {
  Flush();
  pool_->WaitUntilIdle();
}

void CallBatcher::Submit(DiskLane kind, DiskCall call) {
  Lane& lane = lanes_[std::to_underlying(kind)];
  const bool at_once = lane.unfinished == 0 || call.bytes >= kBatchBytesMax;
  ++lane.unfinished;
  lane.gathered.push_back(std::move(call));
  if (at_once || lane.gathered.size() == lane.calls_max) return Dispatch(lane);
  if (!std::exchange(flush_posted_, true)) loop_.Post(lifetime_.Guard([this] { Flush(); }));
}

void CallBatcher::Flush() {
  flush_posted_ = false;
  for (Lane& lane : lanes_)
    if (!lane.gathered.empty()) Dispatch(lane);
}

void CallBatcher::Dispatch(Lane& lane) {
  std::size_t threads = 0;
  std::uint64_t bytes = 0;
  for (const DiskCall& call : lane.gathered) {
    if (threads == 0 || bytes + call.bytes > kBatchBytesMax) {
      ++threads;
      bytes = 0;
    }
    bytes += call.bytes;
  }
  {
    const std::lock_guard lock(mutex_);
    std::ranges::move(lane.gathered, std::back_inserter(lane.queue));
    threads = std::min(threads, lane.free_threads);
    lane.free_threads -= threads;
  }
  lane.gathered.clear();
  for (; threads > 0; --threads) {
    pool_->Submit([this, &lane] {
      for (auto batch = TakeBatch(lane); !batch.empty(); batch = TakeBatch(lane)) {
        Execute(lane.kind, batch);
        PostCompletions(lane, batch);
      }
    });
  }
}

std::vector<DiskCall> CallBatcher::TakeBatch(Lane& lane) {
  const std::lock_guard lock(mutex_);
  std::vector<DiskCall> batch;
  batch.reserve(std::min(lane.queue.size(), lane.calls_max));
  std::uint64_t bytes = 0;
  while (!lane.queue.empty() && batch.size() < lane.calls_max) {
    bytes += lane.queue.front().bytes;
    if (!batch.empty() && bytes > kBatchBytesMax) break;
    batch.push_back(std::move(lane.queue.front()));
    lane.queue.pop_front();
  }
  if (batch.empty()) ++lane.free_threads;
  return batch;
}

void CallBatcher::Execute(DiskLane kind, std::vector<DiskCall>& batch) {
  std::vector<SyncTarget*> targets;
  for (DiskCall& call : batch) {
    if (call.work) call.sync.status = call.work();
    if (call.sync.status && (call.sync.file || call.sync.directory)) targets.push_back(&call.sync);
  }
  if (kind == DiskLane::kUnsynced) return;
  counts_->syncs += batch.size();
  ++counts_->groups;
  // Producers must not wait for the other files that syncfs would write.
  if (kind == DiskLane::kSyncedWrites) return group_sync_.SyncEach(targets);
  group_sync_.SyncTogether(targets);
}

void CallBatcher::PostCompletions(Lane& lane, std::vector<DiskCall>& batch) {
  constexpr std::ptrdiff_t kCallsPerTurn = 16;
  for (auto from = batch.begin(); from != batch.end();) {
    const auto to = from + std::min(kCallsPerTurn, batch.end() - from);
    std::vector<DiskCall> calls(std::make_move_iterator(from), std::make_move_iterator(to));
    loop_.Post([&lane, owner = lifetime_.watch(), calls = std::move(calls)]() mutable {
      for (DiskCall& next : calls) {
        if (owner.ended()) return;
        DiskCall call = std::move(next);
        --lane.unfinished;
        call.done(std::move(call.sync.status));
      }
    });
    from = to;
  }
}

}  // namespace kronika
