// Relief: hands everything that a shard leads, coordinators included, to other brokers while this
// broker should not lead: it is unfit (fitness.h), or its operator drained it or takes it out of
// the cluster.
//
// On the shard's loop.
// 1. Only a level voter takes over, on a broker that is less impaired than this one, and the least
//    impaired first. If there is none, the partition stays; with a short disk it refuses its
//    producers until there is room somewhere.
// 2. A replica that is elected here meanwhile hands over, too.
// 3. It reports each round to the main loop, which decides when the metadata group follows
//    (broker_relief.h).
// 4. Leaders come back by themselves (preferred_returns.h).
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>

#include "base/scope.h"
#include "broker/leadership/shard/leader_transfers.h"
#include "raft/group_walk.h"

namespace kronika::broker {

// The outcome of one pass through a shard's partitions.
struct ReliefRound {
  std::optional<TransferReason> reason = {};  // none: the shard may lead
  std::size_t begun = 0;                      // transfers
  std::size_t under_way = 0;                  // including those of earlier rounds
};

class Relief {
 public:
  struct Environment {
    Loop& loop;
    raft::GroupManager& groups;
    LeaderTransfers& transfers;
    std::function<bool()> is_set_aside;  // by its operator
    std::function<void(const ReliefRound&)> report;
  };

  explicit Relief(Environment environment) : environment_(std::move(environment)) {}

  void Start();
  // Whether a transfer began. None does once the reason has ended.
  bool OfferMetadataGroup();

 private:
  struct Round {
    raft::GroupWalk walk;
    std::size_t begun = 0;
  };
  std::optional<TransferReason> Reason() const;
  void Look();
  // True: the round is over.
  bool OfferSome(TransferReason reason);
  // Whether that was begun.
  bool Offer(raft::Group& group, TransferReason reason);
  // kNoBroker: no voter is less impaired than `own`.
  BrokerId FindFitter(raft::Group& group, Impairment own) const;

  Environment environment_;
  std::map<GroupId, BrokerId> tried_;
  bool is_transferring_ = false;  // the last round began a transfer
  std::shared_ptr<Round> round_;  // that is under way
  Scope scope_{environment_.loop};
};

}  // namespace kronika::broker
