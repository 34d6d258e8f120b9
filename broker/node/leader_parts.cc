// See leader_parts.h.
#include "broker/node/leader_parts.h"

#include <chrono>

#include "metadata/controller/broker_states.h"

namespace kronika::broker {

LeaderParts::LeaderParts(const Environment& environment)
    : transfers({environment.running, environment.groups, environment.leadership, environment.image,
                 environment.self,
                 std::chrono::milliseconds(environment.settings.replica_lag_max_ms) /
                     environment.groups.options().tick,
                 environment.fitness, environment.is_tiered}),
      elections({environment.loop, environment.groups.calls(), environment.leadership,
                 environment.image, environment.self, transfers}),
      returns({environment.balancing, environment.log, environment.groups, transfers,
               environment.image, environment.self,
               std::chrono::seconds(environment.settings.leader_check_interval_s)}),
      relief({environment.balancing, environment.log, environment.groups, transfers,
              [image = environment.image, self = environment.self] {
                return !metadata::ShouldLead(*image(), self);
              }}) {
  transfers.Serve();
  if (environment.settings.leader_rebalance) returns.Start();
  environment.groups.hooks().peer_lost = [this, &fitness = environment.fitness](BrokerId peer) {
    fitness.OnPeerLost(peer);
    transfers.OnPeerLost(peer);
    returns.OnPeerLost(peer);
  };
  environment.groups.hooks().peer_disk = [this](BrokerId peer, raft::DiskRoom) {
    returns.NoteFitness(peer);
  };
  relief.Start();
}

}  // namespace kronika::broker
