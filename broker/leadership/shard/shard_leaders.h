// ShardLeaders: the parts of a shard that transfer the leaderships of its groups to other brokers.
// Their counterparts on the main loop are in node/leader_parts.h.
//
// On the shard's loop.
#pragma once

#include <functional>

#include "broker/leadership/shard/hand_over.h"
#include "broker/leadership/shard/preferred_returns.h"
#include "broker/leadership/shard/relief.h"
#include "metadata/configs/broker_configs.h"

namespace kronika::broker {

struct ShardLeaders {
  struct Environment {
    Loop& running;    // ends with the last checkpoint
    Loop& balancing;  // ends when a shutdown begins
    Log& log;
    raft::GroupManager& groups;
    const BrokersView& brokers;
    std::function<metadata::ImagePtr()> image;
    std::function<bool(GroupId)> is_tiered;
    std::function<void(const ReliefRound&)> report_relief;  // to the main loop
    const metadata::BrokerSettings& settings;
    BrokerId self;
  };

  explicit ShardLeaders(const Environment& environment);

  // Once the shard has an image.
  void Start();

  const bool rebalances;  // auto.leader.rebalance.enable
  LeaderTransfers transfers;
  PreferredReturns returns;
  Relief relief;
  HandOver hand_over;
};

}  // namespace kronika::broker
