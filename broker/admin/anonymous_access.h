// AnonymousAccess: whom the admin port and the schema registry's port admit without a login, as
// long as ACLs are not enforced (decision 0103).
//
// Plain values; any thread. A caller needs no login if it can reach a Kafka listener that demands
// none, or as far as the operator has exempted the port.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "broker/admin/route.h"

namespace kronika::broker::admin {

struct AnonymousAccess {
  // What `allow_insecure` opens to everybody who reaches the port.
  enum class Exemption : std::uint8_t { kNone, kReports, kEverything };

  // The numeric addresses of the listeners that demand neither SASL nor a certificate.
  std::vector<std::string> open_addresses = {};
  bool has_listener_with_login = false;
  Exemption exemption = Exemption::kNone;

  bool Admits(const HttpRequest& request, Need need) const;
};

}  // namespace kronika::broker::admin
