// See quota_metrics.h.
#include "broker/admin/metrics/quota_metrics.h"

namespace kronika::broker {
namespace {

constexpr admin::MetricFamily kThrottleSeconds{
    "kronika_quota_throttle_seconds_total", admin::MetricType::kCounter,
    "Throttle time that a quota imposed on the connections of a user, client id or address."};
constexpr admin::MetricFamily kQuotaBudgets{
    "kronika_quota_budgets", admin::MetricType::kGauge,
    "Quota budgets that this broker tracks for users, client ids and addresses; beyond 100,000, "
    "new ones share a budget."};

}  // namespace

void CollectQuotas(admin::MetricsText& out, const ClientQuotas& quotas) {
  out.Single(kQuotaBudgets, static_cast<double>(quotas.budgets()));
  out.Family(kThrottleSeconds);
  for (const auto& [owner, throttled] : quotas.throttled()) {
    out.Sample({{"quota", NameOf(owner.type)},
                {"entity", Describe(throttled.matched)},
                {"user", owner.entity.user.value_or("")},
                {"client_id", owner.entity.client_id.value_or("")},
                {"ip", owner.entity.ip.value_or("")}},
               throttled.seconds);
  }
}

}  // namespace kronika::broker
