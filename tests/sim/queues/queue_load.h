// QueueLoad: the share groups of `kronika-sim queues`, over the topics of the transactional writers
// and over one whose records have delivery times.
//
// One thread, on the clients' loop. It is destroyed only when that loop runs no more.
#pragma once

#include <deque>
#include <string>
#include <vector>

#include "tests/sim/clients/transaction_load.h"
#include "tests/sim/queues/queue_operator.h"
#include "tests/sim/queues/share_consumer.h"

namespace kronika::sim {

class QueueLoad {
 public:
  QueueLoad(ClientWorld& world, TransactionLoad& transactions);

  // What a full run has to count above 0.
  static std::vector<std::string> RequiredCounts();

  void Start();
  void Finish();
  // The topics have their configs.
  bool prepared() const { return prepared_; }
  // The writer and the operator have ended their work.
  bool settled() const { return finishing_ && prepared_ && under_way_ == 0; }
  std::string Describe() const;
  ClientWorld& world() { return world_; }
  QueueOracle& oracle() { return oracle_; }
  std::deque<ShareGroupModel>& groups() { return groups_; }

  // For schedules: a group that begins at `latest` in kTimedTopic, and has dead letters. Its one
  // member does not fetch yet.
  ShareGroupModel& NewGroup();
  SimShareSession& NewSession(const ShareGroupModel& group, BrokerId broker);

 private:
  ShareGroupPlan DrawPlan(std::string name, std::vector<std::string> topics, bool dead_letters);
  ShareGroupModel& AddGroup(ShareGroupPlan plan, int consumers, const QueueOperator::Then& then);
  void StartGroups();
  // Runs `step` after a pause, unless the load finishes; it calls back once.
  void Repeat(std::uint64_t least_ms, std::uint64_t most_ms,
              const std::function<void(const QueueOperator::Then&)>& step);
  void Write(const QueueOperator::Then& then);

  ClientWorld& world_;
  TransactionLoad& transactions_;
  QueueOracle oracle_;
  QueueOperator operator_;
  SimCaller writer_;
  TransactionalLog timed_log_{.topic = kTimedTopic};
  std::deque<ShareGroupModel> groups_;
  std::deque<SimShareSession> scheduled_;
  std::uint64_t written_ = 0;
  int under_way_ = 0;
  bool prepared_ = false;
  bool finishing_ = false;
};

}  // namespace kronika::sim
