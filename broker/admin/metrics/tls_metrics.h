// What /metrics says of certificates and their files. Called on the loop.
#pragma once

#include <span>

#include "base/crypto/tls_reloader.h"
#include "broker/model/metrics.h"

namespace kronika::broker {

void CollectCertificates(admin::MetricsText& out, std::span<const TlsReloader* const> sets);

}  // namespace kronika::broker
