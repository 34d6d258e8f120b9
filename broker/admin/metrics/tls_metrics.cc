// One sample for each set of files; see tls_metrics.h.
#include "broker/admin/metrics/tls_metrics.h"

namespace kronika::broker {
namespace {

using admin::MetricFamily;
using admin::MetricType;

constexpr MetricFamily kExpiry{"kronika_tls_certificate_expiry_timestamp_seconds",
                               MetricType::kGauge,
                               "Earliest expiry time in the certificate chain in use."};
constexpr MetricFamily kAuthorityExpiry{"kronika_tls_authority_expiry_timestamp_seconds",
                                        MetricType::kGauge,
                                        "Earliest expiry time of the trusted CA certificates."};
constexpr MetricFamily kTlsRefused{
    "kronika_tls_files_refused", MetricType::kGauge,
    "1 if the certificate, key or CA file is invalid and the previous ones remain in use."};
constexpr MetricFamily kReloads{"kronika_tls_reloads_total", MetricType::kCounter,
                                "Successful reloads of changed TLS files."};

double Seconds(std::int64_t ms) {
  return static_cast<double>(ms) / 1000;
}

}  // namespace

void CollectCertificates(admin::MetricsText& out, std::span<const TlsReloader* const> sets) {
  out.Family(kExpiry);
  for (const auto* set : sets)
    out.Sample({{"set", set->name()}}, Seconds(set->current()->chain_not_after_ms()));
  out.Family(kAuthorityExpiry);
  for (const auto* set : sets) {
    if (const auto ms = set->current()->authority_not_after_ms())
      out.Sample({{"set", set->name()}}, Seconds(*ms));
  }
  out.Family(kTlsRefused);
  for (const auto* set : sets)
    out.Sample({{"set", set->name()}}, set->stats().refusal.empty() ? 0 : 1);
  out.Family(kReloads);
  for (const auto* set : sets)
    out.Sample({{"set", set->name()}}, static_cast<double>(set->stats().reloads));
}

}  // namespace kronika::broker
