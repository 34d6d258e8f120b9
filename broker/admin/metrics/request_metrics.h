// The metrics of requests' latencies and errors. Called on the broker's loop, at a scrape.
#pragma once

#include "broker/model/error_counts.h"
#include "broker/model/metrics.h"
#include "broker/net/request_times.h"

namespace kronika::broker {

void CollectRequestTimes(admin::MetricsText& out, const net::RequestTimes& times);
void CollectRequestErrors(admin::MetricsText& out, const ErrorCounts& errors);

}  // namespace kronika::broker
