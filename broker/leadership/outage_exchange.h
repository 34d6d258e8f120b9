// OutageExchange: keeps the outages of all brokers (outage.h) up to date here, and sends its own
// to the peers. Clients then hear from every broker which replicas are offline.
//
// On the main loop. It is soft state, on which no safety rule rests.
// 1. An outage is sent when it changes. After that only its checksum is, once a second, and the
//    whole again to a peer that does not know it.
// 2. A peer's outage expires without those, and ends with the peer's connection.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <vector>

#include "base/scope.h"
#include "broker/leadership/outage.h"
#include "raft/calls.h"

namespace kronika::broker {

class OutageExchange {
 public:
  static constexpr Duration kPeriod = std::chrono::milliseconds(250);

  struct ShardOutage {
    std::shared_ptr<const std::vector<GroupId>> fenced;  // the same object until they change
    bool is_silent = false;
    bool operator==(const ShardOutage&) const = default;
  };
  struct Environment {
    Loop& loop;
    raft::Calls& calls;
    BrokerId self;
    std::function<std::vector<BrokerId>()> connected_peers;
    std::function<std::vector<ShardOutage>()> own;  // by shard
    Outages& outages;
  };

  explicit OutageExchange(Environment environment);

  void OnPeerLost(BrokerId peer);

 private:
  struct Heard {
    std::uint32_t checksum = 0;
    int periods_ago = 0;
  };

  void OnTimer();
  void SetOwn(std::vector<ShardOutage> shards);
  void Send(BrokerId peer, bool is_whole);
  Status Take(BrokerId peer, const Slice& report);

  const Environment environment_;
  std::vector<ShardOutage> own_;
  Slice report_;     // of `own_`, beginning with its checksum
  int periods_ = 0;  // since it changed
  std::map<BrokerId, Heard> heard_;
  Scope scope_{environment_.loop};
};

}  // namespace kronika::broker
