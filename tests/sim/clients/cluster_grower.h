// Gives one simulated topic more partitions while it is written and read.
//
// One thread. A partition that the cluster has is used, whether or not its answer came.
#pragma once

#include <cstdint>
#include <functional>
#include <string>

#include "proto/kafka/create_partitions.h"
#include "tests/sim/clients/cluster_client.h"

namespace kronika::sim {

class SimGrower {
 public:
  static constexpr std::int32_t kPartitionsMax = 4;

  // `grown`: there is one partition more.
  SimGrower(ClientWorld& world, std::string topic, std::function<void()> grown);
  void Start() { Later(); }
  void Stop() { client_.Stop(); }

 private:
  void Later();
  void Add();
  void Answered(Result<kafka::CreatePartitionsResponse> answer);

  ClientWorld& world_;
  SimClient client_;
  const std::string topic_;
  const std::function<void()> grown_;
  std::int32_t partitions_ = 1;
};

}  // namespace kronika::sim
