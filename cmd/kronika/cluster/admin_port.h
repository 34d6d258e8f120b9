// Asking a broker's admin port. Main thread; blocks.
#pragma once

#include <string>
#include <string_view>

#include "base/net/host_port.h"
#include "base/result.h"
#include "cmd/client/net/clock.h"
#include "cmd/client/net/security.h"
#include "cmd/kronika/cluster/report_format.h"

namespace kronika::cmd {

struct AdminAnswer {
  int status = 0;  // of HTTP
  std::string body;

  std::string FirstLine() const { return body.substr(0, body.find('\n')); }
  // The broker itself, and not a proxy, says that its release lacks the route.
  bool IsUnknownRoute() const { return status == 404 && body.starts_with("try "); }
};

struct AdminContent {
  std::string_view body = {};
  client::Milliseconds patience = std::chrono::seconds(15);  // for the whole exchange
};

// `request`: method and target, as "GET /livez". kInvalidArgument: no broker's admin port answers
// there; kDenied: it refuses the login, or the right is missing. A password leaves this machine
// only over TLS.
// The body of a 200 is complete; check its format with report_format.h. kCorruption: the response
// is cut off or malformed, or nothing shows that it is complete.
Result<AdminAnswer> AskAdminPort(const HostPort& admin, std::string_view request,
                                 const client::Security& security = {},
                                 const AdminContent& content = {});

}  // namespace kronika::cmd
