// What /metrics says of logins and the audit log. On the broker's loop.
#pragma once

#include "broker/kafka/login/realm.h"
#include "broker/model/metrics.h"

namespace kronika::broker {

void CollectLogins(admin::MetricsText& out, const Realm& realm);

}  // namespace kronika::broker
