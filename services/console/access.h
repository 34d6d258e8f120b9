// Who may use the console. Pure; any thread.
//
// The console shows records and may have no login, so two things are checked:
// 1. Unless it is open, the request comes from this machine, and not through a proxy there.
// 2. The Host header names this broker. A foreign web site can point its own name at this broker's
//    address (DNS rebinding), but the browser then sends that name.
// A change needs two more:
// 3. The browser does not say that another site's page sent it.
// 4. Its visitor has logged in; or the broker is one of `kronika dev`, and the admin port, the
//    visitor and the Host header are all on loopback; or `console_changes` is `anonymous`, and the
//    visitor could make the same change without a login through another port of this broker.
#pragma once

#include <optional>
#include <string>

#include "broker/admin/http_message.h"
#include "config/options.h"

namespace kronika::web {

// The reason and the way out; none: the request is allowed.
std::optional<std::string> WhyRefused(const broker::admin::HttpRequest& request,
                                      const config::Options& options);
// The same for a change, of a request that WhyRefused() allows.
std::optional<std::string> WhyNoChanges(const broker::admin::HttpRequest& request,
                                        const config::Options& options, bool dev);
// The same for a change of the schema registry.
std::optional<std::string> WhyNoSchemaChanges(const broker::admin::HttpRequest& request,
                                              const config::Options& options, bool dev);

}  // namespace kronika::web
