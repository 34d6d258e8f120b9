// ShardThreads: the threads of a broker's further shards, each with its loop and its own handles to
// the disks, the thread pools and the bucket, and as many network threads.
//
// On the main loop. TryStop() comes before the end of the broker and the transport, and this
// object's own end after both. That end also aborts the main loop's calls to the bucket.
#pragma once

#include <functional>
#include <memory>
#include <vector>

#include "base/runtime/thread_workers.h"
#include "broker/model/metrics.h"
#include "broker/shard/seams.h"
#include "cmd/daemon/data_directory.h"
#include "raft/peers/peer_transport.h"

namespace kronika::cmd {

class ShardThreads {
 public:
  // All of it outlives the object.
  struct Environment {
    AsioLoop& main_loop;
    Log& log;
    Rng& rng;
    const config::Options& options;
    const DataDirectory& directory;
    const ThreadWorkers* checkers = nullptr;
    const ThreadWorkers* validators = nullptr;
    // It may return null.
    std::function<std::unique_ptr<ObjectStore>(Loop&)> connect_to_bucket;
  };

  explicit ShardThreads(Environment environment);
  ~ShardThreads();

  // Starts the thread of the next shard, and a network thread.
  Result<broker::ShardSeams> Add(raft::PeerTransport& transport);
  AsioLoop& network_loop(std::size_t position) const;
  // False: a thread is stuck, so nothing that it uses may be destroyed.
  bool TryStop();
  void Collect(broker::admin::MetricsText& out) const;

 private:
  struct OfShard;

  const Environment environment_;
  std::vector<std::unique_ptr<OfShard>> shards_;
};

}  // namespace kronika::cmd
