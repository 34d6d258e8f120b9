#include "broker/admin/metrics/login_metrics.h"

namespace kronika::broker {
namespace {

using admin::MetricFamily;
using admin::MetricType;

constexpr MetricFamily kEvents{"kronika_audit_events_total", MetricType::kCounter,
                               "Logins, denials and changes, whether or not a line was written."};
constexpr MetricFamily kLeftOut{"kronika_audit_lines_left_out_total", MetricType::kCounter,
                                "Audit events that were over the limit of lines."};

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
            "1 while the metadata is too old to admit a login.");
  out.Gauge("kronika_oauth_keys_refused",
            realm.key_file != nullptr && realm.key_file->refused() ? 1 : 0,
            "1 while the file of oauth_keys cannot be used.");
}

}  // namespace kronika::broker
