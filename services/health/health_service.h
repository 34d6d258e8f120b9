// HealthService: serves GET /v1/health. It judges the cluster as `kronika cluster health` does,
// with the same Kafka requests, which it sends in the cluster's own name.
//
// Called on the broker's loop. One judgement runs at a time. The requests that arrive meanwhile
// share the next one, so that the load on the cluster does not grow with their number.
#pragma once

#include <vector>

#include "broker/admin/router.h"
#include "broker/admin/routes.h"
#include "config/options.h"
#include "services/host/service.h"

namespace kronika::broker {
class Handlers;
}

namespace kronika::health {

class HealthService final : public host::Service {
 public:
  // All of it outlives the service.
  struct Parts {
    broker::Handlers& handlers;
    const config::Options& options;
  };

  HealthService(const host::Environment& environment, Parts parts);

 private:
  using Call = broker::admin::ExchangeOf<broker::admin::route::kHealth>;

  void StartJudgement();
  void FinishJudgement(const Result<broker::api::ClusterHealth>& health);

  const Parts parts_;
  std::vector<Call> current_;  // empty: no judgement is running
  std::vector<Call> next_;
};

}  // namespace kronika::health
