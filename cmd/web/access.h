// Who may use the console. Pure; any thread.
//
// The console shows records and may have no login, so two things are checked:
// 1. Unless it is open, the request comes from this machine, and not through a proxy there.
// 2. The Host header names this broker. A foreign web site can point its own name at this broker's
//    address (DNS rebinding), but the browser then sends that name.
#pragma once

#include <optional>
#include <string>

#include "broker/admin/routes.h"
#include "config/options.h"

namespace kronika::web {

// The reason and the way out; none: the request is allowed.
std::optional<std::string> WhyRefused(const broker::admin::HttpRequest& request,
                                      const config::Options& options);

}  // namespace kronika::web
