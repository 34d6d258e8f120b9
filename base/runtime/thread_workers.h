// ThreadWorkers: Workers (base/workers.h) on threads of their own. The loop outlives them; their
// destructor lets all jobs end.
#pragma once

#include <cstddef>
#include <memory>
#include <string>
#include <utility>

#include "base/runtime/worker_pool.h"
#include "base/workers.h"

namespace kronika {

class ThreadWorkers final : public Workers {
 public:
  ThreadWorkers(Loop& loop, std::size_t threads, std::string name = "worker")
      : loop_(loop), pool_(std::make_shared<WorkerPool>(std::move(name), threads)) {}
  // The threads of `shared`, for another loop.
  ThreadWorkers(Loop& loop, const ThreadWorkers& shared) : loop_(loop), pool_(shared.pool_) {}
  ~ThreadWorkers() override { pool_->WaitUntilIdle(); }

  void Run(Thunk work, Thunk done, Origin origin) override {
    pool_->Submit([this, origin, work = std::move(work), done = std::move(done)]() mutable {
      std::exchange(work, nullptr)();
      loop_.Post(std::move(done), origin);
    });
  }

 private:
  Loop& loop_;
  const std::shared_ptr<WorkerPool> pool_;
};

}  // namespace kronika
