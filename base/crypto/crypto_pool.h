// CryptoPool: the threads for TLS handshakes and password hashing, which would hold up the loop.
//
// Called on the loop. Invariants:
// 1. At most `threads` jobs run and `waiting_max` wait, an eighth of them for one source.
// 2. Sources take turns: a storm from one address delays another address by one job a thread.
// 3. The first job starts the threads: a broker without security has none.
// 4. `work` and `done` are destroyed on the loop. The destructor waits for the work that runs and
//    calls no `done`.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <string>

#include "base/lifetime.h"
#include "base/loop.h"

namespace kronika {

class WorkerPool;

struct CryptoPoolOptions {
  std::size_t threads = 0;  // 0: a quarter of the cores, from 1 to 4
  std::size_t waiting_max = 16'384;
};

class CryptoPool {
 public:
  // `loop` outlives the pool.
  explicit CryptoPool(Loop& loop, CryptoPoolOptions options = {});
  ~CryptoPool();
  CryptoPool(const CryptoPool&) = delete;
  CryptoPool& operator=(const CryptoPool&) = delete;

  // Runs `work` on a thread, then `done` on the loop. `source` is the client's address, without
  // the port. `work` waits for nothing. False, and neither runs, if too many jobs wait.
  [[nodiscard]] bool Run(const std::string& source, Thunk work, Thunk done);

  std::size_t waiting() const { return waiting_; }
  std::uint64_t refused() const { return refused_; }

 private:
  struct Job {
    Thunk work;
    Thunk done;
  };
  using Queues = std::map<std::string, std::deque<Job>>;

  void StartJobs();

  Loop& loop_;
  const CryptoPoolOptions options_;
  Queues queues_;  // none is empty
  std::deque<Queues::iterator> turns_;
  std::size_t waiting_ = 0;
  std::size_t running_ = 0;
  std::uint64_t refused_ = 0;
  Lifetime lifetime_;
  std::unique_ptr<WorkerPool> threads_;
};

}  // namespace kronika
