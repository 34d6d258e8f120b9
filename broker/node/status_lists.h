// StatusLists: the lists of /v1/status that grow with the broker: Raft groups, the moves among
// them, and consumer groups.
//
// Threads as for LongAnswer.
#pragma once

#include "broker/admin/long_answer.h"
#include "broker/leadership/replica_walk.h"
#include "broker/node/broker.h"

namespace kronika::broker {

class StatusLists final : public admin::LongAnswer {
 public:
  // `status` has all but these lists.
  StatusLists(Broker& broker, admin::StatusQuery query, admin::BrokerStatus status);

  bool Gather() override;
  std::size_t items() const override;
  admin::HttpAnswer Write() override { return admin::StatusAnswer(status_, query_); }

 private:
  bool ListsMoreGroups() const;
  // Both are true after their last step.
  bool GatherGroups();
  bool GatherConsumerGroups();

  Broker& broker_;
  const admin::StatusQuery query_;
  admin::BrokerStatus status_;
  ReplicaWalk groups_;
  bool groups_done_ = false;
  ConsumerGroupWalk consumer_groups_{query_};
};

}  // namespace kronika::broker
