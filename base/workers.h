// Workers: the threads beside a loop that touch records' bytes for it, so that the loop only
// decides (docs/decisions/0018). Real: runtime/thread_workers; simulated: BackgroundWorkers.
//
// 1. Run() is called on the loop. `work` runs on another thread, owns what it touches, and does not
//    block: commits wait for it. What may take long belongs to Loop::Background().
// 2. `done` runs on the loop, after `work` has ended and was destroyed. Jobs end in any order.
#pragma once

#include <cstddef>
#include <utility>

#include "base/loop.h"

namespace kronika {

class Workers {
 public:
  // The way to another thread and back costs a loop about as much as to copy and check so much.
  static constexpr std::size_t kJobBytesMin = 48 << 10;

  explicit Workers(std::size_t job_bytes_min = kJobBytesMin) : job_bytes_min_(job_bytes_min) {}
  virtual ~Workers() = default;
  virtual void Run(Thunk work, Thunk done, Origin origin = Origin::current()) = 0;
  std::size_t job_bytes_min() const { return job_bytes_min_; }

 private:
  const std::size_t job_bytes_min_;
};

// `workers` is null where the loop does everything itself.
inline bool IsForWorkers(const Workers* workers, std::size_t bytes) {
  return workers != nullptr && bytes >= workers->job_bytes_min();
}

// Jobs are a loop's background work, whose time and order a simulation draws.
class BackgroundWorkers final : public Workers {
 public:
  BackgroundWorkers(Loop& loop, std::size_t job_bytes_min) : Workers(job_bytes_min), loop_(loop) {}
  void Run(Thunk work, Thunk done, Origin origin) override {
    loop_.Background(std::move(work), std::move(done), origin);
  }

 private:
  Loop& loop_;
};

}  // namespace kronika
