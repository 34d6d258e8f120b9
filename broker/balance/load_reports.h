// LoadReports: what each broker tells the controller of its disk, and of the partitions that it
// leads. They are soft state, asked for anew for each plan.
//
// On the main loop. There is no report unless every shard has given its part (shard_load.h), since
// a missing fault would let the balancer give up a good replica.
#pragma once

#include <functional>
#include <map>
#include <vector>

#include "base/scope.h"
#include "broker/balance/shard/shard_load.h"
#include "broker/model/sharded.h"
#include "broker/partition/disk_reserve.h"
#include "metadata/balance/plan.h"
#include "raft/calls.h"

namespace kronika::broker {

// Of all copies from segments that are under way.
struct CopyProgress {
  std::uint64_t bytes_left = 0;
  std::uint64_t bytes_per_second = 0;
};

class LoadReports {
 public:
  struct Environment {
    Loop& loop;
    raft::Calls& calls;
    Sharded<ShardLoad> shards;
    std::function<DiskState()> disk;  // of all data directories together
    std::function<metadata::ImagePtr()> image;
    std::function<bool(BrokerId)> is_held;
    BrokerId self;
    std::function<bool()> can_use_bucket;
    std::function<bool()> in_first_copy;  // of a mirror
  };
  using Encoded = std::map<BrokerId, Slice>;

  // Answers other brokers from now on.
  explicit LoadReports(Environment environment);

  // `done` gets the reports of those that answered in time, perhaps inside the call. `brokers` is
  // not empty.
  void Collect(const std::vector<BrokerId>& brokers, std::function<void(Encoded)> done);
  // Adds the reports to `facts`; a malformed one is left out. Any thread.
  static CopyProgress Decode(const Encoded& reports, metadata::BalanceFacts& facts);

 private:
  void Make(Callback<Slice> done);

  Environment environment_;
  Scope scope_{environment_.loop};
};

}  // namespace kronika::broker
