// ShardUplink: what a further shard has in place of the main loop's own parts. It leads to the
// store and to the leader states, and passes on what the peers say of their journals.
//
// Made on the main loop; afterwards on the shard's.
#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <utility>

#include "broker/shard/exchange.h"
#include "broker/shard/local_disk.h"
#include "broker/shard/remote_kv.h"
#include "broker/shard/seams.h"
#include "raft/group_manager.h"

namespace kronika::broker {

// By peer and its shard.
using PeerJournals = std::map<std::pair<BrokerId, std::size_t>, raft::Life>;

class ShardUplink {
 public:
  // `main` is the shard's end of the mailbox. `stop` runs on the main loop, which has `broker`.
  ShardUplink(const ShardSeams& own, const BrokerSeams& broker, Mailbox& main,
              std::function<void(const Error&)> stop);

  const BrokerSeams& seams() const { return seams_; }
  // `state` is the shard's copy, and `main_groups` the manager on the main loop.
  void Connect(raft::GroupManager& groups, const MainState& state,
               Remote<raft::GroupManager> main_groups);
  void OnState(const MainState& state);
  // Adds to `symptoms`, and sends what the peers have said since the last call.
  void Report(ShardSymptoms& symptoms);

 private:
  void ReportPeerJournals();

  RemoteKv store_;
  LocalDisk disk_;
  const BrokerSeams seams_;
  raft::GroupManager* groups_ = nullptr;
  std::optional<Remote<raft::GroupManager>> main_groups_;
  PeerJournals peer_journals_;
};

}  // namespace kronika::broker
