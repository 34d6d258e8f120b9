// See shard_leaders.h.
#include "broker/leadership/shard/shard_leaders.h"

#include <chrono>

#include "metadata/controller/broker_states.h"

namespace kronika::broker {

ShardLeaders::ShardLeaders(const Environment& environment)
    : rebalances(environment.settings.leader_rebalance),
      transfers({environment.running, environment.groups, environment.brokers, environment.image,
                 environment.self,
                 std::chrono::milliseconds(environment.settings.replica_lag_max_ms) /
                     environment.groups.options().tick,
                 environment.is_tiered}),
      returns({environment.balancing, environment.log, environment.groups, transfers,
               environment.image, environment.self,
               std::chrono::seconds(environment.settings.leader_check_interval_s)}),
      relief({environment.balancing, environment.groups, transfers,
              [image = environment.image, self = environment.self] {
                return !metadata::ShouldLead(*image(), self);
              },
              environment.report_relief}),
      hand_over({environment.running, environment.groups, transfers}) {
  environment.groups.hooks().peer_disk = [this](BrokerId peer, raft::DiskRoom) {
    returns.NoteFitness(peer);
  };
}

void ShardLeaders::Start() {
  if (rebalances) returns.Start();
  relief.Start();
}

}  // namespace kronika::broker
