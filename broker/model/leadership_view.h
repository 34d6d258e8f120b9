// LeadershipView: who leads which partition and who is in sync, as this broker has heard. Soft
// state: pushed by the leaders, newest epoch wins; nothing in a log depends on it.
//
// Called on the broker's loop. Invariant: the epoch told for one partition never goes back, since
// clients drop metadata whose epoch does (SAFETY C10). Which replicas are in sync is told to
// clients and decides nothing (SAFETY C9).
#pragma once

#include <cstdint>
#include <vector>

#include "base/ids.h"

namespace kronika::broker {

struct PartitionLeadership {
  // kNoBroker while this broker knows a newer term without a leader, or the leader is offline.
  BrokerId leader = kNoBroker;
  std::int32_t leader_epoch = -1;      // of the last leader that served; -1 = never heard of
  std::vector<BrokerId> in_sync = {};  // in assignment order
  std::vector<BrokerId> offline = {};  // those that are alive, but whose replica serves nothing
};

class LeadershipView {
 public:
  virtual ~LeadershipView() = default;
  virtual PartitionLeadership Find(const Uuid& topic, std::int32_t partition) const = 0;
  // Heard by the metadata leader within the liveness limit, as that leader last said.
  virtual bool IsLive(BrokerId broker) const = 0;
  // The metadata leader; kNoBroker while unknown.
  virtual BrokerId Controller() const = 0;
};

}  // namespace kronika::broker
