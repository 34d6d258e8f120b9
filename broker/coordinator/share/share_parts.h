// ShareParts: the main loop's classes of this folder, put together for one broker. Each shard has
// the others (shard_shares.h).
#pragma once

#include "broker/coordinator/group/group_coordinator.h"
#include "broker/coordinator/share/dead_letter_calls.h"
#include "broker/coordinator/share/share_calls.h"
#include "broker/coordinator/share/share_sessions.h"

namespace kronika::broker {

struct ShareParts {
  struct Environment {
    Loop& loop;
    Log& log;
    AnyBrokerCalls& calls;
    const LeadershipView& leadership;
    AdminForwarder& admin;
    GroupCoordinator& groups;
    std::function<metadata::ImagePtr()> image;
    Sharded<Partitions> partitions;
    Sharded<ShardShares> shards;
    const metadata::BrokerSettings& settings;
  };
  explicit ShareParts(const Environment& with);

  DeadLetterCalls dead_letters;
  ShareSessions sessions;
  ShareCalls calls;
};

}  // namespace kronika::broker
