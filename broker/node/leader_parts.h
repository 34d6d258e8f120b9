// LeaderParts: everything that transfers the leadership of partitions to other brokers: on request,
// to the preferred replica, away from an unfit broker, and before a shutdown. It also holds what
// the leaders of mirrored partitions do.
#pragma once

#include <functional>
#include <optional>

#include "broker/leadership/elections.h"
#include "broker/leadership/fitness_monitor.h"
#include "broker/leadership/hand_over.h"
#include "broker/leadership/leadership.h"
#include "broker/leadership/preferred_returns.h"
#include "broker/leadership/relief.h"
#include "broker/mirror/broker_mirrors.h"
#include "metadata/configs/live_configs.h"

namespace kronika::broker {

struct LeaderParts {
  struct Environment {
    Loop& loop;
    Loop& running;    // ends with the last checkpoint
    Loop& balancing;  // ends when a shutdown begins
    Log& log;
    raft::GroupManager& groups;
    Leadership& leadership;
    FitnessMonitor& fitness;
    std::function<metadata::ImagePtr()> image;
    std::function<bool(GroupId)> is_tiered;
    const metadata::BrokerSettings& settings;
    BrokerId self;
  };

  explicit LeaderParts(const Environment& environment);

  LeaderTransfers transfers;
  Elections elections;
  PreferredReturns returns;
  std::optional<HandOver> hand_over;     // during a shutdown
  std::optional<BrokerMirrors> mirrors;  // once the replicas are recovered
  Relief relief;
};

}  // namespace kronika::broker
