// See health_service.h.
#include "services/health/health_service.h"

#include <array>
#include <utility>

#include "broker/handlers/handlers.h"
#include "services/health/health_view.h"

namespace kronika::health {
namespace {

constexpr std::array kHealthApis = {
    kafka::ApiKey::kApiVersions,     kafka::ApiKey::kMetadata,
    kafka::ApiKey::kDescribeCluster, kafka::ApiKey::kDescribeConfigs,
    kafka::ApiKey::kDescribeLogDirs, kafka::ApiKey::kListPartitionReassignments};
constexpr host::ServiceSpec kHealthSpec{.name = "health", .threads = 1, .apis = kHealthApis};

// On the service's thread; blocks.
Result<broker::api::ClusterHealth> JudgeCluster(const client::ClientOptions& options) {
  client::Cluster cluster(options);
  KRONIKA_ASSIGN(const auto info, cluster.Describe(std::nullopt));
  Health health = Judge(LookAt(cluster, info, 0));
  for (std::string& each : LookForWarnings(cluster, info))
    health.warnings.push_back(std::move(each));
  return ReportOf(std::move(health), info.controller);
}

}  // namespace

HealthService::HealthService(const host::Environment& environment, Parts parts)
    : Service(kHealthSpec, environment), parts_(parts) {
  parts_.handlers.Serve(broker::admin::route::kHealth, broker::Handlers::Requires::kMember,
                        [this](broker::Handlers&, const Call& call) {
                          next_.push_back(call);
                          if (current_.empty()) StartJudgement();
                        });
}

void HealthService::StartJudgement() {
  current_ = std::exchange(next_, {});
  const auto& listener = parts_.options.advertised_listeners.front();
  client::ClientOptions options{.brokers = {listener.address},
                                .request_timeout = 3 * kAnswerMax,
                                .metadata_timeout = kAnswerMax};
  options.relay = RelayAs(metadata::TheCluster(), listener.name);
  Submit([options = std::move(options)] { return JudgeCluster(options); },
         [this](const Result<broker::api::ClusterHealth>& health) { FinishJudgement(health); });
}

void HealthService::FinishJudgement(const Result<broker::api::ClusterHealth>& health) {
  const broker::api::Readiness self = parts_.handlers.Ready();
  for (const Call& call : std::exchange(current_, {})) {
    if (health) {
      call.respond(*health);
    } else {
      call.Refuse({503, self.ready ? health.error().Describe()
                                   : "this broker is not ready: " + self.reason});
    }
  }
  if (current_.empty() && !next_.empty()) StartJudgement();
}

}  // namespace kronika::health
