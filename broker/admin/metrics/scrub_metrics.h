// What /metrics says of the scrubber and of repairs. Called on the loop.
#pragma once

#include "broker/model/metrics.h"

namespace kronika::broker {

struct ScrubParts;

void CollectScrubber(admin::MetricsText& out, const ScrubParts& parts);

}  // namespace kronika::broker
