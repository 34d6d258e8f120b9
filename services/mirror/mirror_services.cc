// See mirror_services.h.
#include "services/mirror/mirror_services.h"

#include "services/mirror/fetch_service.h"
#include "services/mirror/inspect_service.h"
#include "services/mirror/link_service.h"

namespace kronika::mirror {

void AddServices(host::ServiceHost& services, const ServiceParts& parts) {
  services.Add<FetchService>(parts);
  services.Add<LinkService>(parts);
  services.Add<InspectService>(parts);
}

}  // namespace kronika::mirror
