// The queues stay on the loop; a thread gets one job at a time. See crypto_pool.h.
#include "base/crypto/crypto_pool.h"

#include <algorithm>
#include <utility>

#include "base/runtime/worker_pool.h"

namespace kronika {
namespace {

constexpr std::size_t kSourcesToFill = 8;

CryptoPoolOptions WithThreads(CryptoPoolOptions options) {
  if (options.threads == 0)
    options.threads = std::clamp(std::thread::hardware_concurrency() / 4, 1U, 4U);
  return options;
}

}  // namespace

CryptoPool::CryptoPool(Loop& loop, CryptoPoolOptions options)
    : loop_(loop), options_(WithThreads(options)) {}

CryptoPool::~CryptoPool() = default;

bool CryptoPool::Run(const std::string& source, Thunk work, Thunk done) {
  auto queue = queues_.find(source);
  const std::size_t own = queue == queues_.end() ? 0 : queue->second.size();
  if (std::max(waiting_, own * kSourcesToFill) >= options_.waiting_max) {
    ++refused_;
    return false;
  }
  if (own == 0) {
    queue = queues_.try_emplace(source).first;
    turns_.push_back(queue);
  }
  queue->second.push_back({.work = std::move(work), .done = std::move(done)});
  ++waiting_;
  StartJobs();
  return true;
}

void CryptoPool::StartJobs() {
  if (threads_ == nullptr) threads_ = std::make_unique<WorkerPool>("crypto", options_.threads);
  while (running_ < options_.threads && !turns_.empty()) {
    const auto queue = turns_.front();
    turns_.pop_front();
    Job job = std::move(queue->second.front());
    queue->second.pop_front();
    if (queue->second.empty()) {
      queues_.erase(queue);
    } else {
      turns_.push_back(queue);
    }
    --waiting_;
    ++running_;
    threads_->Submit([this, owner = lifetime_.watch(), job = std::move(job)]() mutable {
      job.work();
      loop_.Post([this, owner, job = std::move(job)]() mutable {
        if (owner.ended()) return;
        --running_;
        StartJobs();
        job.done();
      });
    });
  }
}

}  // namespace kronika
