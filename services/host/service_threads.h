// ServiceThreads holds one pool of threads for each service. It outlives the services and the
// broker, so that a stopping broker never waits for a job that is blocked on the network.
//
// Called on the main thread, which is also the broker's loop.
#pragma once

#include <atomic>
#include <map>
#include <string>

#include "base/runtime/worker_pool.h"

namespace kronika::host {

class ServiceThreads {
 public:
  // A pool starts with its first job.
  void Submit(const std::string& pool, std::size_t threads, Thunk job) {
    ++unfinished_;
    WorkerPool& workers = pools_.try_emplace(pool, pool, threads).first->second;
    workers.Submit([this, job = std::move(job)]() mutable {
      job();
      --unfinished_;
    });
  }
  // Whether the destructor would wait for a job.
  bool busy() const { return unfinished_ > 0; }

 private:
  std::atomic<std::size_t> unfinished_ = 0;
  std::map<std::string, WorkerPool> pools_;
};

}  // namespace kronika::host
