// Whether a simulated cluster has come to rest, and whether every replica holds what was promised.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "tests/sim/cluster/sim_cluster.h"

namespace kronika::sim {

class QueueCheck;
struct TransactionalLog;

class FinalCheck {
 public:
  explicit FinalCheck(SimCluster& cluster);
  ~FinalCheck();

  bool Converged();
  // What keeps share groups from that; empty: nothing.
  std::string QueuesUnrest();
  // What converging may take: a clock that is a little wrong moves the times of records.
  Duration Patience();
  // Once it has converged.
  void CheckEverything();

 private:
  bool LogConverged(const LogId& log);
  std::optional<std::vector<OracleRecord>> ReadReplica(SimBroker& broker, const LogId& log);
  void CheckLog(const LogId& log);
  std::string CheckKeyed(SimBroker& broker);
  void CheckFolders();
  // transaction_check.cc
  void CheckCommitted(SimBroker& broker, const TransactionalLog& log);
  void CheckTransactions();

  SimCluster& cluster_;
  std::unique_ptr<QueueCheck> queues_;  // null without share groups
};

}  // namespace kronika::sim
