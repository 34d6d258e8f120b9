// Asking a broker's admin port. Main thread; blocks for at most 15 s.
#pragma once

#include <string>
#include <string_view>

#include "base/host_port.h"
#include "base/result.h"
#include "cmd/client/security.h"

namespace kronika::cmd {

struct AdminAnswer {
  int status = 0;  // of HTTP
  std::string body;
};

// `request`: method and target, as "GET /livez". kInvalidArgument: no broker's admin port answers
// there; kDenied: it refuses the login, or the right is missing. A password leaves this machine
// only over TLS.
Result<AdminAnswer> AskAdminPort(const HostPort& admin, std::string_view request,
                                 const client::Security& security = {});

}  // namespace kronika::cmd
