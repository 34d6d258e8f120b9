// See leader_parts.h.
#include "broker/node/leader_parts.h"

#include <utility>

#include "broker/replicas/peer_clocks.h"

namespace kronika::broker {

LeaderParts::LeaderParts(const Environment& environment)
    : fitness(environment.fitness),
      elections({environment.loop, environment.groups.calls(), environment.leadership,
                 environment.image, environment.self,
                 environment.shards.To<LeaderTransfers>(std::mem_fn(&ShardLeaders::transfers)),
                 environment.publish_view}),
      relief(environment.balancing, environment.log,
             environment.shards.To<Relief>(std::mem_fn(&ShardLeaders::relief))),
      hand_over({environment.running, environment.log, environment.groups,
                 environment.shards.To<HandOver>(std::mem_fn(&ShardLeaders::hand_over)),
                 environment.publish_view}),
      outages({environment.running, environment.groups.calls(), environment.self,
               [&groups = environment.groups] { return ConnectedPeers(groups); },
               environment.own_outage, environment.outages}) {
  environment.groups.hooks().peer_lost = [this, &monitor = environment.fitness,
                                          shards = environment.shards](BrokerId peer) {
    monitor.OnPeerLost(peer);
    hand_over.OnPeerLost(peer);
    outages.OnPeerLost(peer);
    shards.SendAll([peer](ShardLeaders& shard) { shard.returns.OnPeerLost(peer); });
  };
}

BrokersView LeaderParts::View(std::set<BrokerId> live) const {
  BrokersView out{.live = std::move(live), .stopping = hand_over.stopping_peers()};
  fitness.AddReportsTo(out);
  return out;
}

}  // namespace kronika::broker
