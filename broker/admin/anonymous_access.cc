// See anonymous_access.h.
#include "broker/admin/anonymous_access.h"

#include <algorithm>

#include "base/net/host_port.h"

namespace kronika::broker::admin {

bool AnonymousAccess::Admits(const HttpRequest& request, Need need) const {
  if (exemption == Exemption::kEverything) return true;
  if (exemption == Exemption::kReports && need == Need::kDescribe) return true;
  // Behind a proxy the caller may be anywhere, and may be meant for the listener with a login.
  const bool is_direct = !has_listener_with_login || !request.IsProxied();
  return std::ranges::any_of(open_addresses, [&](const std::string& address) {
    return HostPort{.host = address}.wildcard() ||
           (is_direct && (request.from_this_machine || address == request.own_address));
  });
}

}  // namespace kronika::broker::admin
