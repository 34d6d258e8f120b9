// See scrub_metrics.h.
#include "broker/admin/metrics/scrub_metrics.h"

#include "broker/scrub/scrub_parts.h"

namespace kronika::broker {
namespace {

using admin::MetricFamily;
using admin::MetricType;

constexpr MetricFamily kScrubAge{
    "kronika_scrub_age_seconds", MetricType::kGauge,
    "Time since the scrubber's last whole pass ended; before the first, since the first start."};
constexpr MetricFamily kScrubInterval{"kronika_scrub_interval_seconds", MetricType::kGauge,
                                      "scrub.interval.ms as it is in force; 0: no passes."};
constexpr MetricFamily kScrubPasses{"kronika_scrub_passes_total", MetricType::kCounter,
                                    "Passes of the scrubber that have ended."};
constexpr MetricFamily kScrubBytes{"kronika_scrub_read_bytes_total", MetricType::kCounter,
                                   "Bytes read for passes and checks, those of peers included."};
constexpr MetricFamily kScrubNotCompared{
    "kronika_scrub_not_compared_total", MetricType::kCounter,
    "Replicas that a pass of the scrubber could not compare with a peer's, or not whole."};
constexpr MetricFamily kSegmentRepairs{
    "kronika_segment_repairs_total", MetricType::kCounter,
    "Damaged chunks, side files and segments that were repaired without a new copy."};
constexpr MetricFamily kReplicasDamaged{
    "kronika_replicas_damaged", MetricType::kGauge,
    "Replicas here that serve, and have damage that is not repaired yet."};
constexpr MetricFamily kReplicasDiffering{
    "kronika_replicas_differing", MetricType::kGauge,
    "Replicas here that differ from a peer's although the sums of both are right."};

}  // namespace

void CollectScrubber(admin::MetricsText& out, const ScrubParts& parts) {
  const Scrubber& scrubber = parts.scrubber;
  out.Single(kScrubAge, static_cast<double>(scrubber.AgeMs()) / 1000);
  out.Single(kScrubInterval, static_cast<double>(scrubber.options().interval_ms) / 1000);
  out.Single(kScrubPasses, static_cast<double>(scrubber.passes()));
  out.Single(kScrubBytes, static_cast<double>(parts.digests.bytes_read()));
  out.Single(kScrubNotCompared, static_cast<double>(scrubber.replicas_not_compared()));
  out.Single(kSegmentRepairs, static_cast<double>(parts.repairs.repaired()));
  out.Single(kReplicasDamaged, static_cast<double>(parts.repairs.damaged_replicas()));
  out.Single(kReplicasDiffering, static_cast<double>(scrubber.Differences().size()));
}

}  // namespace kronika::broker
