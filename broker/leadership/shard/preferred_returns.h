// PreferredReturns: leaders go back to the first replica of their assignment by themselves, a few
// at a time (auto.leader.rebalance.enable, leader.imbalance.check.interval.seconds).
//
// On the shard's loop. Each shard looks at what it leads: it knows best who is level with it. A
// preferred replica that could have led for one check interval without a break gets its partition;
// it takes longer if its broker was unfit repeatedly (leader_choice.h).
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <vector>

#include "base/log.h"
#include "base/scope.h"
#include "broker/leadership/shard/leader_transfers.h"

namespace kronika::broker {

class PreferredReturns {
 public:
  static constexpr std::size_t kAtOnceMax = 5;

  struct Environment {
    Loop& loop;
    Log& log;
    raft::GroupManager& groups;
    LeaderTransfers& transfers;
    std::function<metadata::ImagePtr()> image;
    BrokerId self;
    Duration interval;
  };

  explicit PreferredReturns(Environment environment);

  void Start();
  // Its replicas have to settle anew before they lead.
  void OnPeerLost(BrokerId peer);
  // The peer may have become fit or unfit.
  void NoteFitness(BrokerId peer);

 private:
  struct Search;

  void Look();
  // Finds `strays_` anew if the image or what is led here changed: most brokers have none.
  // Among many groups that takes several turns, during which the earlier ones count.
  void FindStrays();
  // True: it was the last.
  bool StepSearch();
  // Of those, the ones that the other broker could lead.
  std::map<GroupId, BrokerId> Fit();

  Environment environment_;
  const Duration look_every_;
  std::map<GroupId, ReturnCandidate> candidates_;
  Shortages shortages_;
  std::map<GroupId, BrokerId> strays_;  // led here, and another's by preference
  std::shared_ptr<Search> search_;      // null: none is under way
  metadata::ImagePtr found_in_;
  std::uint64_t found_after_ = 0;  // leaderships
  Scope scope_{environment_.loop};
};

}  // namespace kronika::broker
