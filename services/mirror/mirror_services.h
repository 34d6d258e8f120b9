// The list of the mirror's services, for the daemon. On the broker's loop.
#pragma once

#include "services/host/service_host.h"
#include "services/mirror/service_parts.h"

namespace kronika::mirror {

void AddServices(host::ServiceHost& services, const ServiceParts& parts);

}  // namespace kronika::mirror
