// ChartSampler: feeds the histories behind the console's charts, once in each interval.
//
// On the broker's loop. It reads what the metrics have anyway: it wakes no group and sends nothing.
#pragma once

#include "base/scope.h"
#include "broker/admin/metrics/lag_history.h"
#include "broker/admin/metrics/traffic_history.h"

namespace kronika::broker {

class Broker;
class Server;

class ChartSampler {
 public:
  // Both outlive it.
  ChartSampler(Broker& broker, Server& server);

  const TrafficHistory& traffic() const { return traffic_; }
  const LagHistory& lag() const { return lag_; }

 private:
  void AwaitInterval();
  void Sample();
  bool StepLag();

  Broker& broker_;
  Server& server_;
  Instant sampled_at_;
  TrafficHistory traffic_;
  LagHistory lag_;
  Scope scope_;
};

}  // namespace kronika::broker
