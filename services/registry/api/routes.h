// Route: one row of the table of the REST API (routes.cc).
#pragma once

#include "services/registry/api/api.h"
#include "services/registry/api/call.h"

namespace kronika::registry {

// The right on the path's subject, or on the cluster if the path has none, or only a context.
enum class Need : std::uint8_t {
  kByHandler,  // it filters its list, or follows references
  kRead,
  kWrite,
  kReadSettings,
  kAlterConfigs,
};

struct Route {
  std::string_view method;
  // "{subject}" and "{argument}" each match one segment. A path that ends in "/schema" responds
  // with only that member of its handler's response. A null response has no body.
  std::string_view path;
  Response (*handle)(Call& call);
  Need need;
  Freshness freshness;
  std::string_view change = {};  // the name in audit lines; empty: the route changes nothing
};

}  // namespace kronika::registry
