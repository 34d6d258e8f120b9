// Bystander: a producer, a group and a transactional id that work on one healthy topic, one request
// after the other. The cluster runs during each call.
//
// One thread.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "tests/sim/clients/cluster_caller.h"
#include "tests/sim/cluster/sim_cluster.h"

namespace kronika::sim {

class Bystander {
 public:
  static constexpr const char* kTopic = "ledger";  // it writes to partition 0
  static constexpr std::int32_t kPartitions = 5;
  static constexpr Duration kUsualPatience = std::chrono::seconds(20);

  explicit Bystander(SimCluster& cluster)
      : cluster_(cluster), caller_(cluster.load().world(), "bystander") {}

  // Beyond this, a request is a violation.
  void SetPatience(Duration patience) { patience_ = patience; }
  // Writes 20 kB of records and as much of offsets, and now and then commits a transaction.
  void Step();
  void Write(const std::string& topic, std::int32_t partition);
  void CreateTopic(const std::string& name, std::int32_t partitions);

  // As of the last Step().
  SimBroker& leader() { return cluster_.BrokerOf(caller_.BrokerOf(leader_)); }
  SimBroker& coordinator() { return cluster_.BrokerOf(caller_.BrokerOf(group_)); }
  // Behind its last acknowledged record.
  std::int64_t end_offset() const { return end_offset_; }

 private:
  template <class Request>
  std::optional<typename Request::Response> Await(const Target& to, Request request,
                                                  std::int16_t version);
  void CommitOffsets();
  void CommitTransaction();

  SimCluster& cluster_;
  SimCaller caller_;
  const Target leader_{Target::kLeader, kTopic};
  const Target group_{Target::kGroup, "bystander"};
  const Target transaction_{Target::kTransaction, "bystander"};
  const std::string filling_ = std::string(4000, 'x');
  Duration patience_ = kUsualPatience;
  std::int64_t steps_ = 0;
  std::int64_t end_offset_ = 0;
};

}  // namespace kronika::sim
