// Relief: hands everything that this broker leads, coordinators included, to other brokers while
// it should not lead: it is unfit (fitness.h), or its operator drained it or takes it out of the
// cluster.
//
// On the worker's loop.
// 1. Only a level voter takes over, on a broker that is less impaired than this one, and the least
//    impaired first. If there is none, the partition stays; with a short disk it refuses its
//    producers until there is room somewhere.
// 2. A replica that is elected here meanwhile hands over, too.
// 3. A short disk does not move the metadata group, whose log is bounded. Other reasons do, once
//    the partitions are gone: until then the controller stays the same.
// 4. Leaders come back by themselves (preferred_returns.h).
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>

#include "base/log.h"
#include "base/scope.h"
#include "broker/leadership/leader_transfers.h"
#include "raft/group_walk.h"

namespace kronika::broker {

class Relief {
 public:
  struct Environment {
    Loop& loop;
    Log& log;
    raft::GroupManager& groups;
    LeaderTransfers& transfers;
    std::function<bool()> is_set_aside;  // by its operator
  };

  explicit Relief(Environment environment) : environment_(std::move(environment)) {}

  void Start();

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
  void Tell(std::size_t begun);

  Environment environment_;
  std::map<GroupId, BrokerId> tried_;
  std::size_t begun_ = 0;  // since it became necessary or the last line about it
  TransferReason told_reason_ = TransferReason::kDisk;
  std::shared_ptr<Round> round_;  // that is under way
  Scope scope_{environment_.loop};
};

}  // namespace kronika::broker
