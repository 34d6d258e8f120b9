// See scrub_metrics.h.
#include "broker/admin/metrics/scrub_metrics.h"

#include "broker/scrub/scrub_counters.h"

namespace kronika::broker {

void CollectScrubber(admin::MetricsText& out, const ScrubCounters& counters) {
  out.Gauge("kronika_scrub_age_seconds", static_cast<double>(counters.age_ms) / 1000,
            "Time since the scrubber (background integrity check) last completed a pass, or since "
            "the broker's first start.");
  out.Gauge("kronika_scrub_interval_seconds", static_cast<double>(counters.interval_ms) / 1000,
            "Effective scrub.interval.ms, in seconds; 0 if background integrity checks are off.");
  out.Counter("kronika_scrub_passes_total", counters.passes,
              "Completed passes of the scrubber (background integrity check).");
  out.Counter("kronika_scrub_read_bytes_total", counters.bytes_read,
              "Bytes read for integrity checks, including those requested by other brokers.");
  out.Counter("kronika_scrub_not_compared_total", counters.not_compared,
              "Replicas that the scrubber could not fully compare with another broker's replica.");
  out.Counter("kronika_segment_repairs_total", counters.repaired,
              "Corrupt chunks, auxiliary files and segments that were repaired without copying the "
              "whole replica.");
  out.Gauge("kronika_replicas_damaged", counters.damaged_replicas,
            "Online replicas on this broker with corruption that is not yet repaired.");
  out.Gauge("kronika_replicas_differing", counters.differing_replicas,
            "Replicas on this broker that differ from another broker's although both have valid "
            "checksums.");
}

}  // namespace kronika::broker
