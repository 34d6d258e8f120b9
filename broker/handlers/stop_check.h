// StopCheck: whether a broker can stop now without halting a partition or the metadata group.
//
// On the broker's loop. It is advice, and reserves nothing: two brokers may both be told yes.
// 1. Each group in which the broker votes needs a majority of other voters that the controller
//    hears and that are in sync; a partition also needs min.insync.replicas of them.
// 2. A reassignment may end meanwhile, so as many of its new voters have to be heard.
// 3. A partition that is lost does not count: no broker helps it.
// 4. A broker whose disk hangs counts as away. If its journal does, it can always stop.
// 5. A replica that is fenced or in an offline data directory does not count, nor does any of a
//    broker that has not said which those are.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "broker/admin/metrics/partition_walk.h"
#include "broker/api/brokers.h"
#include "broker/model/quorum.h"
#include "broker/node/broker.h"
#include "broker/node/fenced_groups.h"

namespace kronika::broker {

class StopCheck {
 public:
  // `quorum`: as the controller has just told it.
  StopCheck(const Broker& asked, BrokerId stopping, const Quorum& quorum, FencedByBroker fenced);

  // True after the last step.
  bool Gather();
  // Once, after that.
  api::StopVerdict TakeVerdict();

 private:
  // Both note the voters that are missed.
  bool Halts(GroupId group, const metadata::GroupMembers& members,
             const std::vector<BrokerId>& in_sync, std::size_t replicas_min);
  bool AreTooFew(GroupId group, const std::vector<raft::ReplicaId>& voters,
                 const std::vector<BrokerId>& in_sync, std::size_t replicas_min);
  bool MayBeFenced(BrokerId broker, GroupId group) const;

  const Broker& asked_;
  const BrokerId stopping_;
  const FencedByBroker fenced_;
  std::vector<BrokerId> heard_;
  std::map<BrokerId, std::string> hanging_;  // with the advice
  PartitionWalk walk_;
  std::vector<std::string> halted_;
  std::set<std::int32_t> missed_;  // other voters of those, away or behind
  bool lacks_replicas_ = false;    // some would halt even with all of them
};

}  // namespace kronika::broker
