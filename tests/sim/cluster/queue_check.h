// QueueCheck: looks into the brokers of `kronika-sim queues`, all the while and in the end.
//
// One thread. 1. Replicas with one applied index have equal states of share groups.
// 2. The oracle hears which records they take for done. 3. In the end every queue is
// done up to the end of its log, and the oracle hears of every dead letter.
#pragma once

#include <map>
#include <string>

#include "tests/sim/cluster/sim_cluster.h"
#include "tests/sim/queues/queue_load.h"

namespace kronika::sim {

class QueueCheck final : public BrokerInsight {
 public:
  explicit QueueCheck(SimCluster& cluster);

  // What keeps the queues from rest; empty: nothing.
  std::string Unrest();
  // At rest, after the check of transactions.
  void CheckEverything();

  Leadership LeadershipOf(BrokerId broker, const Queue& queue) override;
  bool AllHaveConfigsOf(const std::string& group) override;
  std::int64_t ClockErrorMs() override;

 private:
  struct AppliedShares {
    BrokerId broker;
    broker::ShareState state;
  };
  struct ShareHistory {
    std::map<Index, AppliedShares> states;  // the latest ones
    std::map<BrokerId, Index> seen;
  };

  void Watch();
  void Compare(SimBroker& broker, const broker::ReplicaLog& replica, const metadata::Topic& topic,
               std::int32_t partition);
  void ReadDeadLetters(SimBroker& broker, std::int32_t partition);
  void TakeDeadLetter(const wal::RecordView& record);

  SimCluster& cluster_;
  QueueLoad& load_;
  std::map<GroupId, ShareHistory> histories_;
  std::int64_t clock_error_ms_ = 0;
};

}  // namespace kronika::sim
