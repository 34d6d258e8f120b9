// TelemetryClients: an operator who keeps changing a telemetry subscription, and clients that push
// to any broker. Brokers may be behind, but all derive the same id from the same subscription, and
// none refuses a valid push for good. One thread.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <string>
#include <vector>

#include "tests/sim/mixed/mixed_cluster.h"

namespace kronika::sim {

class TelemetryClients {
 public:
  explicit TelemetryClients(MixedCluster& mixed) : mixed_(mixed) {}

  void Start();
  void Stop() { stopped_ = true; }

 private:
  void ChangeSubscription();
  void Subscribe(SimCaller& client, Uuid instance);
  void Push(SimCaller& client, Uuid instance, std::int32_t subscription_id);

  MixedCluster& mixed_;
  ClientWorld& world_ = mixed_.load.world();
  std::deque<SimCaller> clients_;
  std::map<std::pair<std::vector<std::string>, std::int32_t>, std::int32_t>
      ids_;  // by what they ask
  bool stopped_ = false;
};

}  // namespace kronika::sim
