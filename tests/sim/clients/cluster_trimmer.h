// Moves the start of one simulated log forward, again and again, while others write and read it.
//
// One thread. 1. Nothing beyond what was asked for goes, and what was told to be gone stays gone:
// the oracle holds both, for readers and for every replica in the end.
#pragma once

#include <string>

#include "proto/kafka/delete_records.h"
#include "tests/sim/clients/cluster_client.h"
#include "tests/sim/oracles/cluster_oracle.h"

namespace kronika::sim {

class SimTrimmer {
 public:
  SimTrimmer(ClientWorld& world, std::string topic, LogId log);
  void Start() { Later(); }
  // What is under way may still arrive.
  void Stop() { client_.Stop(); }

 private:
  void Later();
  void Trim();
  void Answered(std::int64_t asked, Result<kafka::DeleteRecordsResponse> answer);

  ClientWorld& world_;
  SimClient client_;
  const std::string topic_;
  const LogId log_;
};

}  // namespace kronika::sim
