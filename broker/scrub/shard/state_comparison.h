// Compares what two replicas keep beside their records: the state of share groups, and the catalog.
//
// On the shard's loop. Both change with the entries, so two digests count only if they are of the
// same applied index. Where the replicas never rest at one, both are asked for an index to come.
#pragma once

#include <cstdint>
#include <functional>

#include "base/scope.h"
#include "broker/scrub/shard/scrub_environment.h"

namespace kronika::broker {

struct StateDigest {
  Index applied;
  std::uint32_t crc = 0;

  static void Fields(auto& io, auto& self) {
    io(self.applied, self.crc);
    io.IgnoreRest();
  }
};

struct StateDigestRequest {
  GroupId group;
  Index at;

  static void Fields(auto& io, auto& self) {
    io(self.group, self.at);
    io.IgnoreRest();
  }
};

// For the digest as of that index. If the replica is past it, or does not get there within a
// moment, it gives that of its present index.
using AskForState = std::function<void(Index at, Callback<StateDigest>)>;

// Whether the two are equal. kBusy: they never met at one index.
void CompareStates(AskForState own, AskForState peer, Callback<bool> done);

// Asks the replica on that broker, which may be this one. No answer comes after the scope's end.
AskForState StateOn(const ScrubEnvironment& environment, Scope& scope, BrokerId broker,
                    GroupId group);

}  // namespace kronika::broker
