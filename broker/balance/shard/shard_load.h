// ShardLoad: a shard's part of the broker's load report (load_reports.h): the partitions that it
// leads, its copies under way, and the faults of its replicas.
//
// On the shard's loop. A report is made in steps.
#pragma once

#include <cstdint>
#include <functional>
#include <utility>

#include "base/scope.h"
#include "broker/replicas/log_walk.h"
#include "metadata/image/image.h"
#include "raft/group_manager.h"

namespace kronika::broker {

namespace wire {
class LoadReport;
}  // namespace wire
struct ScrubParts;

class ShardLoad {
 public:
  static constexpr int kFaultsMax = 1000;  // of each kind in a report

  struct Environment {
    Loop& loop;
    raft::GroupManager& groups;
    FirstReplicaFrom replicas;
    std::function<metadata::ImagePtr()> image;
    std::int64_t in_sync_ticks = 0;            // replica.lag.time.max.ms
    std::function<const ScrubParts*()> scrub;  // null once the broker stops
  };

  explicit ShardLoad(Environment environment) : environment_(std::move(environment)) {}

  // It leaves out the disk and all else that is of the whole broker.
  void Report(bool can_use_bucket, Callback<wire::LoadReport> done);

 private:
  const Environment environment_;
  Scope scope_{environment_.loop};
};

// Adds a shard's part to the broker's report. Any thread.
void AddShardLoad(const wire::LoadReport& part, wire::LoadReport& report);

}  // namespace kronika::broker
