// ScrubParts: what one shard needs to check and repair its replicas (decision 0040). On the shard's
// loop. Questions from outside come through the main loop's ScrubService.
//
//   scrubber, checks ─▶ scrub_pass ─▶ replica_comparison ─▶ digests ─▶ wal/log/digest
//   readers ──────────────▶ segment_repairs ◀── damage ────────┘
#pragma once

#include "broker/scrub/scrub_counters.h"
#include "broker/scrub/shard/checks.h"

namespace kronika::broker {

struct ScrubParts {
  ScrubParts(ScrubEnvironment with, ScrubProgressLink progress)
      : environment(std::move(with)),
        scrubber(environment, digests, repairs, std::move(progress)) {}

  ScrubCounters Counters() const {
    return {.age_ms = scrubber.AgeMs(),
            .interval_ms = scrubber.options().interval_ms,
            .passes = scrubber.passes(),
            .bytes_read = digests.bytes_read(),
            .not_compared = scrubber.replicas_not_compared(),
            .repaired = repairs.repaired(),
            .damaged_replicas = repairs.damaged_replicas(),
            .differing_replicas = scrubber.Differences().size()};
  }

  const ScrubEnvironment environment;
  SegmentRepairs repairs{environment};
  Digests digests{environment, repairs};
  Scrubber scrubber;
  Checks checks{environment, digests, repairs, scrubber};
};

}  // namespace kronika::broker
