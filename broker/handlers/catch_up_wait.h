// CatchUpWait: whether this broker's replicas have caught up since its start, for /readyz/replicas.
//
// On the main loop. It takes the partitions in batches, and stays with one until it is done.
// 1. A replica has caught up when it votes, is in sync, and has reached a high watermark that its
//    leader told after the start. In sync alone is not enough: a short restart never ends that.
// 2. Partitions that nobody leads wait for other brokers. All together delay it by kUnledMax.
// 3. Replicas that are being moved here are not awaited. What has caught up is not looked at again.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/scope.h"
#include "broker/admin/metrics/partition_walk.h"
#include "broker/leadership/replica_statuses.h"
#include "broker/model/leadership_view.h"
#include "broker/model/partition_id.h"
#include "broker/partition/partition.h"
#include "raft/calls.h"

namespace kronika::broker {

class CatchUpWait {
 public:
  static constexpr Duration kUnledMax = std::chrono::seconds(10);

  struct Environment {
    Loop& loop;
    raft::Calls& calls;
    const LeadershipView& leadership;
    Sharded<Partitions> partitions;
    BrokerId self;
    std::function<metadata::ImagePtr()> image;
  };

  // Begins at once.
  explicit CatchUpWait(Environment environment);

  // For people. Empty, and then for good: all have caught up.
  const std::string& awaited() const { return awaited_; }

 private:
  struct Pending {
    std::optional<std::int64_t> target;  // the first high watermark that a leader told
    bool led = false;
    std::optional<PartitionStatus> here = std::nullopt;  // none: its shard did not answer
  };
  void AskLeaders();
  void Take(const std::vector<PartitionId>& partitions, const std::vector<std::int64_t>& told);
  void AskShards();
  void TakeStatuses(const ReplicaStatuses& statuses);
  bool IsBehind(const metadata::Image& image, const PartitionId& id, const Pending& pending) const;
  void Judge();

  Environment environment_;
  PartitionWalk walk_;
  bool walked_ = false;
  std::map<PartitionId, Pending> batch_;
  std::size_t calls_open_ = 0;
  Duration unled_{};
  std::string awaited_ =
      "checking whether this broker's replicas have caught up with their leaders";
  Scope scope_{environment_.loop};
};

}  // namespace kronika::broker
