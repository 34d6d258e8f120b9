// The founding text of a cluster that runs, as one of its brokers tells it. Main thread; blocks as
// admin_port.h does.
#pragma once

#include <string>

#include "base/net/host_port.h"
#include "base/result.h"
#include "client/net/security.h"

namespace kronika::cmd {

Result<std::string> AskFoundingText(const HostPort& admin, const client::Security& security = {});

}  // namespace kronika::cmd
