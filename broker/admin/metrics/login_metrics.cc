#include "broker/admin/metrics/login_metrics.h"

namespace kronika::broker {
namespace {

using admin::MetricFamily;
using admin::MetricType;

constexpr MetricFamily kEvents{
    "kronika_audit_events_total", MetricType::kCounter,
    "Audit events (authentications, denials and changes), whether or not they were logged."};
constexpr MetricFamily kLeftOut{"kronika_audit_lines_left_out_total", MetricType::kCounter,
                                "Audit events that were not logged because of the rate limit."};

}  // namespace

void CollectLogins(admin::MetricsText& out, const Realm& realm) {
  const AuditLog& audit = *realm.services.audit;
  out.Family(kEvents);
  for (const AuditEvent event : kAuditEvents)
    out.Sample({{"event", Name(event)}}, static_cast<double>(audit.counts(event).events));
  out.Family(kLeftOut);
  for (const AuditEvent event : kAuditEvents)
    out.Sample({{"event", Name(event)}}, static_cast<double>(audit.counts(event).left_out));
  out.Gauge("kronika_logins_suspended", realm.IsBehind() ? 1 : 0,
            "1 if authentication is suspended because this broker's metadata is stale.");
  out.Gauge("kronika_oauth_keys_refused",
            realm.key_source != nullptr && realm.key_source->refused() ? 1 : 0,
            "1 if the last attempt to read or fetch the OAuth keys (oauth_keys) failed.");
  out.Gauge("kronika_oauth_keys_age_seconds",
            realm.key_source != nullptr ? realm.key_source->AgeSeconds() : 0,
            "Time since the OAuth keys were last fetched; 0 unless oauth_keys is a URL.");
}

}  // namespace kronika::broker
