// What /metrics says of the scrubber and of repairs. On the main loop.
#pragma once

#include "broker/model/metrics.h"

namespace kronika::broker {

struct ScrubCounters;

void CollectScrubber(admin::MetricsText& out, const ScrubCounters& counters);

}  // namespace kronika::broker
