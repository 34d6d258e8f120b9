// See route.h.
#include "broker/admin/route.h"

#include <algorithm>
#include <array>

#include "broker/admin/routes.h"

namespace kronika::broker::admin {
namespace {

constexpr auto kRouteTable = std::apply(
    [](const auto&... all) { return std::array<const RouteSpec*, sizeof...(all)>{&all...}; },
    route::kAll);

bool Matches(std::string_view pattern, std::string_view path) {
  const std::size_t star = pattern.find('*');
  if (star == std::string_view::npos) return path == pattern;
  return path.starts_with(pattern.substr(0, star)) &&
         path.substr(star).ends_with(pattern.substr(star + 1));
}

}  // namespace

Error HttpError::ToError() const {
  if (status == 400 || status == 409) return {ErrorCode::kInvalidArgument, text};
  if (status == 401 || status == 403) return {ErrorCode::kDenied, text};
  return {status == 404 || status == 410 ? ErrorCode::kNotFound : ErrorCode::kUnavailable, text};
}

std::span<const RouteSpec* const> Routes() {
  return kRouteTable;
}

const RouteSpec* RouteOf(const HttpRequest& request) {
  const std::string_view method = request.method == "HEAD" ? "GET" : request.method;
  const auto* found = std::ranges::find_if(kRouteTable, [&](const RouteSpec* route) {
    return (route->method == kAnyMethod || route->method == method) &&
           Matches(route->path, request.path());
  });
  return found == kRouteTable.end() ? nullptr : *found;
}

Need NeedOf(const HttpRequest& request) {
  const RouteSpec* route = RouteOf(request);
  return route != nullptr ? route->need : Need::kLogin;
}

}  // namespace kronika::broker::admin
