// ScrubParts: the classes of this folder, put together for one broker (decision 0040). On its loop.
//
//   scrubber, checks ─▶ scrub_pass ─▶ replica_comparison ─▶ digests ─▶ wal/log/digest
//   readers ──────────────▶ segment_repairs ◀── damage ────────┘
#pragma once

#include "broker/scrub/checks.h"

namespace kronika::broker {

struct ScrubParts {
  explicit ScrubParts(ScrubEnvironment with) : environment(std::move(with)) {}

  const ScrubEnvironment environment;
  SegmentRepairs repairs{environment};
  Digests digests{environment, repairs};
  Scrubber scrubber{environment, digests, repairs};
  Checks checks{environment, digests, repairs, scrubber};
};

}  // namespace kronika::broker
