// LoadReports: what each broker tells the controller of its disk, and of the partitions that it
// leads. They are soft state, asked for anew for each plan.
//
// On the broker's loop. A report is made in steps.
#pragma once

#include <functional>
#include <map>
#include <vector>

#include "base/scope.h"
#include "broker/partition/disk_reserve.h"
#include "broker/replicas/log_walk.h"
#include "metadata/balance/plan.h"
#include "raft/group_manager.h"

namespace kronika::broker {

struct ScrubParts;

// Of all copies from segments that are under way.
struct CopyProgress {
  std::uint64_t bytes_left = 0;
  std::uint64_t bytes_per_second = 0;
};

class LoadReports {
 public:
  struct Environment {
    Loop& loop;
    raft::GroupManager& groups;
    FirstReplicaFrom replicas;
    const DiskReserve& disk;
    std::function<metadata::ImagePtr()> image;
    std::function<bool(BrokerId)> is_held;
    BrokerId self;
    std::int64_t in_sync_ticks = 0;            // replica.lag.time.max.ms
    std::function<const ScrubParts*()> scrub;  // null once the broker stops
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
