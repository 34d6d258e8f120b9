// The metrics of this process, under the names that Prometheus' client libraries use.
//
// Called on the broker's loop, at a scrape: the calling thread's processor time is told as the
// worker's. A value that the system does not give, as without /proc, is left out.
// Source: getrusage(2), proc(5).
#pragma once

#include <cstdint>

#include "base/runtime/turn_meter.h"
#include "broker/model/metrics.h"

namespace kronika::broker {

// `started_ms`: since 1970.
void CollectProcess(admin::MetricsText& out, std::int64_t started_ms);
void CollectTurns(admin::MetricsText& out, const TurnMeter& turns);

}  // namespace kronika::broker
