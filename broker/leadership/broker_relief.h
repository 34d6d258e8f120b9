// BrokerRelief: follows the relief of all shards (relief.h). It lets the metadata group go after
// the partitions, so that the controller stays the same meanwhile, and logs one line for all
// leaderships that leave together.
//
// On the main loop. A shard that has stopped reporting holds up neither: it transfers nothing, and
// this broker may be unfit to be the controller.
#pragma once

#include <chrono>
#include <vector>

#include "base/log.h"
#include "base/scope.h"
#include "broker/leadership/shard/relief.h"
#include "broker/model/sharded.h"

namespace kronika::broker {

class BrokerRelief {
 public:
  static constexpr Duration kPatience = std::chrono::seconds(5);  // with a shard's next report

  BrokerRelief(Loop& loop, Log& log, Sharded<Relief> shards);

  void OnRound(ShardId shard, const ReliefRound& round);

 private:
  struct Report {
    ReliefRound round;
    Instant at;
  };

  void LogTransfers();

  Log& log_;
  const Sharded<Relief> shards_;
  std::vector<Report> reports_;  // the latest of each shard
  std::size_t begun_ = 0;        // since the last line in the log
  TransferReason reason_ = TransferReason::kDisk;
  Scope scope_;
};

}  // namespace kronika::broker
