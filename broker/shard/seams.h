// BrokerSeams: the clock, the disks, the network and the threads that a broker works with. The
// daemon passes the real ones, and the simulator fakes.
#pragma once

#include <cstddef>
#include <functional>
#include <vector>

#include "base/disk/files.h"
#include "base/disk/kv.h"
#include "base/log.h"
#include "base/loop.h"
#include "base/mailbox.h"
#include "base/objects/object_store.h"
#include "base/rng.h"
#include "base/workers.h"
#include "raft/manager_environment.h"

namespace kronika::broker {

class RoutedFiles;

// Those of a further shard, for its own loop. They outlive the broker, and the loop stops before
// the broker is destroyed.
struct ShardSeams {
  Loop& loop;
  Files& journal_files;
  Files& segment_files;
  raft::Transport& transport;
  Rng& rng;
  Workers* checkers = nullptr;
  ObjectStore* objects = nullptr;
  Workers* validators = nullptr;
  Mailbox::Delay mailbox_delay = nullptr;
  Loop* network_loop = nullptr;  // the broker gets one with each shard; it serves all shards
  std::vector<Files*> further_segment_files = {};  // as in BrokerSeams
};

struct BrokerSeams {
  Loop& loop;
  Files& journal_files;
  Files& segment_files;
  Kv& kv;
  raft::Transport& transport;
  Rng& rng;
  Log& log;
  Workers* workers = nullptr;      // none: the loop gathers group commits itself
  Workers* checkers = nullptr;     // none: it checks producers' batches itself
  ObjectStore* objects = nullptr;  // none: the node file names no bucket
  Files* data_files = nullptr;     // for identity and ballast; none: journal_files has that root
  Workers* validators = nullptr;   // none: records are decoded as the loop's background work
  // None: the main shard is connected directly. With it, it behaves like a shard on another loop.
  Mailbox::Delay mailbox_delay = nullptr;
  // Called during the start, for shards 1, 2 and so on.
  std::function<Result<ShardSeams>(std::size_t shard)> add_shard = nullptr;
  // Like segment_files, for the data directories 1, 2 and so on. Null: that one is offline.
  std::vector<Files*> further_segment_files = {};
  // The broker sets it if there are any. It is `segment_files` then.
  RoutedFiles* routed_files = nullptr;
};

}  // namespace kronika::broker
