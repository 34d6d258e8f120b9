// LeaderParts: the main loop's side of leadership transfers, on request, away from an unfit broker,
// and before a shutdown. The shards carry them out (leadership/shard/shard_leaders.h). It also
// holds what the leaders of mirrored partitions do.
#pragma once

#include <functional>
#include <optional>
#include <set>

#include "broker/leadership/broker_hand_over.h"
#include "broker/leadership/broker_relief.h"
#include "broker/leadership/elections.h"
#include "broker/leadership/fitness_monitor.h"
#include "broker/leadership/outage_exchange.h"
#include "broker/leadership/shard/shard_leaders.h"
#include "broker/mirror/broker_mirrors.h"

namespace kronika::broker {

struct LeaderParts {
  struct Environment {
    Loop& loop;
    Loop& running;    // ends with the last checkpoint
    Loop& balancing;  // ends when a shutdown begins
    Log& log;
    raft::GroupManager& groups;  // for the peers and their calls
    Sharded<ShardLeaders> shards;
    const LeadershipView& leadership;
    FitnessMonitor& fitness;
    std::function<metadata::ImagePtr()> image;
    std::function<void()> publish_view;  // sends the BrokersView to the shards now
    BrokerId self;
    Outages& outages;
    std::function<std::vector<OutageExchange::ShardOutage>()> own_outage;
  };

  explicit LeaderParts(const Environment& environment);

  // `live`: as the controller last said.
  BrokersView View(std::set<BrokerId> live) const;

  const FitnessMonitor& fitness;
  Elections elections;
  BrokerRelief relief;
  BrokerHandOver hand_over;
  OutageExchange outages;
  std::optional<BrokerMirrors> mirrors;  // once the replicas are recovered
};

}  // namespace kronika::broker
