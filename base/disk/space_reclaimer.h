// SpaceReclaimer: gives the blocks of large removed files back in small steps. Freed at once, they
// hold up the journal's syncs (docs/decisions/0044).
//
// May be used by several threads at once; it truncates on a thread of its own.
// 1. A file is truncated only if it has no name left, and nobody else has it open.
// 2. With less than a fifth of the disk free, on FUSE and NFS, and when this object ends, space is
//    freed at once.
// 3. Steps grow with the backlog, so that they keep up with any rate of removals.
#pragma once

#include <atomic>
#include <chrono>
#include <condition_variable>
#include <cstdint>
#include <mutex>

#include "base/descriptor.h"
#include "base/runtime/worker_pool.h"

namespace kronika {

class SpaceReclaimer {
 public:
  static constexpr std::int64_t kFileBytesMin = 8 << 20;
  static constexpr int kFilesMax = 256;  // each takes a descriptor; others are freed at once

  ~SpaceReclaimer();

  // As unlinkat(2) of a file; returns its errno, or 0.
  int Unlink(int folder, const char* path);
  // Until it holds no file.
  void WaitUntilIdle() { thread_.WaitUntilIdle(); }
  std::int64_t truncated_bytes() const { return truncated_bytes_; }

 private:
  using Clock = std::chrono::steady_clock;

  void Shrink(const Descriptor& file, std::int64_t size, Clock::time_point begin);
  // False if this object ends first.
  bool SleepUntil(Clock::time_point time);

  std::atomic<int> files_ = 0;
  std::atomic<std::int64_t> backlog_bytes_ = 0;
  std::atomic<std::int64_t> truncated_bytes_ = 0;
  std::mutex mutex_;  // guards `ending_`
  std::condition_variable ended_;
  bool ending_ = false;
  WorkerPool thread_{"reclaim", 1};
};

}  // namespace kronika
