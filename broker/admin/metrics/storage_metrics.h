// The metrics of tiered storage. Called on the broker's loop, at a scrape.
#pragma once

#include "broker/model/metrics.h"

namespace kronika::broker {

struct BucketParts;
struct TierTotals;

// All are 0 in a cluster without a bucket.
void CollectStorage(admin::MetricsText& out, const BucketParts& parts, const TierTotals& led);

}  // namespace kronika::broker
