// InstallLimits: what the InstallSenders of all shards of a broker share, so that a peer is sent no
// more, and no faster, than by one of them. Any thread; copies refer to the same limits.
#pragma once

#include <cstdint>
#include <map>
#include <memory>

#include "base/ids.h"
#include "base/limits/shared_limit.h"
#include "base/locked.h"
#include "raft/snapshot/install_pace.h"

namespace kronika::raft {

struct InstallLimits {
  struct OfPeer {
    SharedUsage runs;
    SharedUsage in_flight;
    InstallPace pace = {};
    Instant now = {};         // the latest of any loop, so that the pace's time never goes back
    std::uint64_t round = 0;  // for RateWaiter
    Instant usual_priority_at = {};  // when a shard last asked the pace without low priority
  };
  struct State {
    std::map<BrokerId, OfPeer> peers;
    std::uint64_t written = 0;  // as InstallPace::Demand's, summed over the shards
  };

  // Returns a copy of what `work(OfPeer&, State&)` returns. It runs under the lock.
  template <class Work>
  auto WithPeer(BrokerId peer, const Work& work) const {
    return state->With([&](State& all) {
      auto found = all.peers.find(peer);
      if (found == all.peers.end())
        found =
            all.peers.emplace(peer, OfPeer{.runs = MakeUsage(), .in_flight = MakeUsage()}).first;
      return work(found->second, all);
    });
  }
  SharedUsage MakeUsage() const {
    return has_several_shards ? SharedUsage::ForSeveralLoops() : SharedUsage();
  }

  bool has_several_shards = false;
  std::shared_ptr<Locked<State>> state = std::make_shared<Locked<State>>();
};

}  // namespace kronika::raft
