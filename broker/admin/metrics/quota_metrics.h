// The metrics of quotas. Called on the broker's loop, at a scrape.
#pragma once

#include "broker/kafka/quota/client_quotas.h"
#include "broker/model/metrics.h"

namespace kronika::broker {

void CollectQuotas(admin::MetricsText& out, const ClientQuotas& quotas);

}  // namespace kronika::broker
