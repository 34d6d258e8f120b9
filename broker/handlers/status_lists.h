// StatusLists: the lists of /v1/status that grow with the broker: Raft groups, the moves among
// them, and consumer groups.
//
// On the broker's loop, in steps, so its items are not all of one instant.
#pragma once

#include <utility>

#include "broker/api/status.h"
#include "broker/leadership/replica_walk.h"
#include "broker/node/broker.h"

namespace kronika::broker {

class StatusLists {
 public:
  // `status` has all but these lists.
  StatusLists(Broker& broker, api::BrokerStatus status);

  // True after the last step.
  bool Gather();
  api::BrokerStatus Take() { return std::move(status_); }

 private:
  bool ListsMoreGroups() const;
  // Both are true after their last step.
  bool GatherGroups();
  bool GatherConsumerGroups();

  Broker& broker_;
  const api::StatusQuery query_;
  api::BrokerStatus status_;
  ReplicaWalk groups_;
  bool groups_done_ = false;
  ConsumerGroupWalk consumer_groups_{query_};
};

}  // namespace kronika::broker
