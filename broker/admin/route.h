// What a route of the admin port declares about itself. routes.h has the routes.
//
// Plain values; any thread.
#pragma once

#include <span>
#include <string>
#include <string_view>

#include "base/result.h"
#include "broker/admin/http_message.h"

namespace kronika::broker::admin {

// kDescribe and kAlter are a login with that right on the cluster. kRecover is kAlter, but on the
// broker's own machine by the users and rights that it knows, however old: nobody can confirm them.
enum class Need : std::uint8_t { kNothing, kLogin, kDescribe, kAlter, kRecover };

inline constexpr std::string_view kAnyMethod = "*";
inline constexpr std::string_view kJsonType = "application/json";
inline constexpr std::string_view kBinaryType = "application/octet-stream";
// In an Accept header it has the effect of ?format=json. It is not application/json, which many
// HTTP libraries send unasked to routes whose default is text.
inline constexpr std::string_view kAcceptJson = "application/vnd.kronika+json";

struct RouteDetails {
  // These three are for the OpenAPI document.
  std::string_view name = {};
  std::string_view summary = {};
  std::string_view errors = {};  // the statuses that have a meaning of their own here
  // The status of a response whose positive() is false.
  int negative_status = 0;
  // Of a response that is no report.
  std::string_view media_type = kBinaryType;
  // The refusal of a query with an unknown parameter. Empty: such a parameter is ignored.
  std::string_view invalid_query = {};
};

struct RouteSpec : RouteDetails {
  // No aggregate, so that a route without its need does not compile.
  constexpr RouteSpec(std::string_view method_in, std::string_view path_in, Need need_in,
                      RouteDetails details = {})
      : RouteDetails(details), method(method_in), path(path_in), need(need_in) {}

  std::string_view method;
  std::string_view path;  // one "*" stands for any text
  Need need;
};

// api/members.h says what the two types have to provide.
template <class RequestType, class ResponseType>
struct Route : RouteSpec {
  using Request = RequestType;
  using Response = ResponseType;
  using RouteSpec::RouteSpec;
};

// Why a request failed. It is always sent as text.
struct HttpError {
  int status = 503;
  std::string text;

  // kInvalidArgument: it is not to be done; kNotFound; kDenied; kUnavailable: try again.
  Error ToError() const;
};

std::span<const RouteSpec* const> Routes();
// The first route that matches; null if there is none.
const RouteSpec* RouteOf(const HttpRequest& request);
// A path without a route needs a login.
Need NeedOf(const HttpRequest& request);

}  // namespace kronika::broker::admin
