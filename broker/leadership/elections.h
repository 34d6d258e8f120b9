// Elections: ElectLeaders carried out: asks the leader of a partition to hand it over to the
// preferred replica, and waits until this broker knows that it did.
//
// On the main loop. It also takes these requests from other brokers, and passes them to the shards.
// 1. Each look at a partition judges it anew: while the call waits its leader may move, and its
//    preferred replica fall behind.
// 2. A leader that began a transfer is asked again only when that transfer must have ended.
#pragma once

#include <functional>
#include <list>
#include <map>
#include <memory>
#include <vector>

#include "base/scope.h"
#include "broker/leadership/shard/leader_transfers.h"
#include "broker/model/leadership_view.h"
#include "broker/model/sharded.h"
#include "broker/rpc/admin_forwarder.h"

namespace kronika::broker {

class Elections {
 public:
  using Done = std::move_only_function<void(std::vector<ElectionOutcome>)>;
  struct Environment {
    Loop& loop;
    raft::Calls& calls;
    const LeadershipView& leadership;
    std::function<metadata::ImagePtr()> image;
    BrokerId self;
    Sharded<LeaderTransfers> transfers;
    std::function<void()> publish_view;  // sends the BrokersView to the shards now
  };

  explicit Elections(Environment environment);

  void ElectPreferred(const std::vector<PartitionId>& partitions, Instant deadline, Done done);

 private:
  struct Item {
    PartitionId partition;
    std::optional<ElectionOutcome> outcome;
    std::optional<Instant> ask_again;  // a leader was asked
  };
  struct Round {
    std::vector<Item> items;
    Instant deadline;
    Done done;
  };
  using RoundPtr = std::shared_ptr<Round>;
  void Look(const RoundPtr& round, bool first);
  // Kafka's answer, if there is one by now; else who leads it.
  void Judge(Item& item, bool first, std::map<BrokerId, std::vector<std::size_t>>& by_leader,
             std::size_t position) const;
  void Ask(const RoundPtr& round, BrokerId leader, const std::vector<std::size_t>& positions);
  void StartHere(const std::vector<PartitionId>& partitions,
                 Callback<std::vector<TransferAnswer>> done) const;
  void Take(const RoundPtr& round, std::size_t position, TransferAnswer answer) const;

  Environment environment_;
  Scope scope_{environment_.loop};
};

}  // namespace kronika::broker
