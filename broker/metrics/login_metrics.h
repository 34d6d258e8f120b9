// What /metrics says of logins and the audit log. On the broker's loop.
#pragma once

#include "broker/admin/metrics.h"
#include "broker/login/realm.h"

namespace kronika::broker {

void CollectLogins(admin::MetricsText& out, const Realm& realm);

}  // namespace kronika::broker
