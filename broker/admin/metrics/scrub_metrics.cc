// See scrub_metrics.h.
#include "broker/admin/metrics/scrub_metrics.h"

#include "broker/scrub/scrub_parts.h"

namespace kronika::broker {

void CollectScrubber(admin::MetricsText& out, const ScrubParts& parts) {
  const Scrubber& scrubber = parts.scrubber;
  out.Gauge(
      "kronika_scrub_age_seconds", static_cast<double>(scrubber.AgeMs()) / 1000,
      "Time since the scrubber's last whole pass ended; before the first, since the first start.");
  out.Gauge("kronika_scrub_interval_seconds",
            static_cast<double>(scrubber.options().interval_ms) / 1000,
            "scrub.interval.ms as it is in force; 0: no passes.");
  out.Counter("kronika_scrub_passes_total", scrubber.passes(),
              "Passes of the scrubber that have ended.");
  out.Counter("kronika_scrub_read_bytes_total", parts.digests.bytes_read(),
              "Bytes read for passes and checks, those of peers included.");
  out.Counter(
      "kronika_scrub_not_compared_total", scrubber.replicas_not_compared(),
      "Replicas that a pass of the scrubber could not compare with a peer's, or not whole.");
  out.Counter("kronika_segment_repairs_total", parts.repairs.repaired(),
              "Damaged chunks, side files and segments that were repaired without a new copy.");
  out.Gauge("kronika_replicas_damaged", parts.repairs.damaged_replicas(),
            "Replicas here that serve, and have damage that is not repaired yet.");
  out.Gauge("kronika_replicas_differing", scrubber.Differences().size(),
            "Replicas here that differ from a peer's although the sums of both are right.");
}

}  // namespace kronika::broker
