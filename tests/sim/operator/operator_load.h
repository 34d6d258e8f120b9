// OperatorLoad: the topics and records of an operator's seed, and the checks of them. One thread.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>

#include "tests/sim/operator/operator_cluster.h"
#include "tests/sim/oracles/cluster_oracle.h"

namespace kronika::sim {

class OperatorLoad {
 public:
  explicit OperatorLoad(OperatorCluster& cluster) : cluster_(cluster) {}

  void CreateTopic(const std::string& name, std::int32_t partitions);
  // One record to every partition that has a leader; what is acknowledged has to stay.
  void Write();
  // Each broker leads something that takes records.
  void CheckServing();
  void CheckRecords();
  std::uint64_t acknowledged() const { return oracle_.acknowledged(); }

 private:
  void WriteTo(broker::Partition& partition, const LogId& log, BrokerId leader);
  void ElectLeaders(const std::string& name);
  void CheckReplica(SimBroker& broker, const LogId& log);

  OperatorCluster& cluster_;
  Oracle oracle_;
  std::map<Uuid, std::int32_t> topics_;  // their partitions
  int values_ = 0;
  std::set<BrokerId> acknowledged_by_;
};

}  // namespace kronika::sim
