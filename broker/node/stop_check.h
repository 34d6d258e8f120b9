// StopCheck: whether a broker can stop now without halting a partition or the metadata group.
//
// On the broker's loop. It is advice, and reserves nothing: two brokers may both be told yes.
// 1. Each group in which the broker votes needs a majority of other voters that the controller
//    hears and that are in sync; a partition also needs min.insync.replicas of them.
// 2. A reassignment may end meanwhile, so as many of its new voters have to be heard.
// 3. A partition that is lost does not count: no broker helps it.
// 4. A broker whose disk hangs counts as away. If its journal does, it can always stop.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "broker/admin/long_answer.h"
#include "broker/admin/metrics/partition_walk.h"
#include "broker/model/quorum.h"
#include "broker/node/broker.h"

namespace kronika::broker {

class StopCheck final : public admin::LongAnswer {
 public:
  // `quorum`: as the controller has just told it.
  StopCheck(const Broker& asked, BrokerId stopping, const Quorum& quorum, admin::BodyFormat format);

  bool Gather() override;
  std::size_t items() const override { return halted_.size(); }
  // 200 or 409, with lines for people or JSON.
  admin::HttpAnswer Write() override;

 private:
  // Removes the brokers whose disks hang from `missed_`: they do not come back by themselves.
  admin::HttpAnswer WriteText();
  // Both note the voters that are missed.
  bool Halts(const metadata::GroupMembers& members, const std::vector<BrokerId>& in_sync,
             std::size_t replicas_min);
  bool AreTooFew(const std::vector<raft::ReplicaId>& voters, const std::vector<BrokerId>& in_sync,
                 std::size_t replicas_min);

  const Broker& asked_;
  const BrokerId stopping_;
  const admin::BodyFormat format_;
  std::vector<BrokerId> heard_;
  std::map<BrokerId, std::string> hanging_;  // with the advice
  PartitionWalk walk_;
  std::vector<std::string> halted_;
  std::set<std::int32_t> missed_;  // other voters of those, away or behind
  bool lacks_replicas_ = false;    // some would halt even with all of them
};

}  // namespace kronika::broker
