// One HTTP exchange with a broker's admin port. Commands use it through admin_api.h.
//
// Main thread; blocks.
#pragma once

#include <string>
#include <string_view>

#include "base/net/host_port.h"
#include "base/result.h"
#include "client/net/clock.h"
#include "client/net/security.h"

namespace kronika::cmd {

struct AdminAnswer {
  int status = 0;  // of HTTP
  std::string body;

  std::string FirstLine() const { return body.substr(0, body.find('\n')); }
};

struct AdminContent {
  std::string_view body = {};
  client::Milliseconds patience = std::chrono::seconds(15);  // for the whole exchange
};

// `request`: method and target, as "GET /livez". kInvalidArgument: no broker's admin port answers
// there; kDenied: it refuses the login, or the right is missing. With TLS in `security` nothing is
// sent without it, and without TLS a password is sent only for the mechanism PLAIN.
// The body of a 200 is complete. kCorruption: the response
// is cut off or malformed, or nothing shows that it is complete.
Result<AdminAnswer> AskAdminPort(const HostPort& admin, std::string_view request,
                                 const client::Security& security = {},
                                 const AdminContent& content = {});

// kCorruption; `why` continues "the admin port's response ".
std::unexpected<Error> BadReport(std::string_view why, const HostPort& admin);

// Whether the admin port responded, but with something that cannot be trusted.
template <class T>
bool IsBadReport(const Result<T>& result) {
  return !result && result.error().code == ErrorCode::kCorruption;
}

}  // namespace kronika::cmd
