// Calls the routes of a broker's admin port (broker/admin/routes.h) with their request and response
// types.
//
// Main thread; blocks.
#pragma once

#include <string_view>
#include <type_traits>

#include "broker/admin/parameters.h"
#include "broker/admin/routes.h"
#include "broker/rpc/payload_fields.h"
#include "cmd/kronika/admin/admin_port.h"
#include "cmd/kronika/admin/json_reader.h"

namespace kronika::cmd {

namespace api = broker::api;
namespace route = broker::admin::route;

struct AdminAccess {
  HostPort address;
  client::Security security;
};

struct CallOptions {
  client::Milliseconds patience = AdminContent{}.patience;
  // For a caller that depends on a difference between statuses which HttpError::ToError() lacks.
  ErrorCode (*code_of)(int status) = nullptr;
  std::optional<std::string> where = {};  // of a refusal; by default the port's address
};
// For a refusal that says by itself what it is about. It keeps all its lines.
inline const CallOptions kPlainRefusal{.where = ""};

// A response with status 200, or a report with the route's negative status.
// Errors: as for CallAdmin().
Result<AdminAnswer> SendToRoute(const AdminAccess& admin, const broker::admin::RouteSpec& spec,
                                const broker::admin::ParameterWriter& request,
                                const CallOptions& options);
// kCorruption, with a text that continues "the response ".
Result<schema::Json> ParseReport(std::string_view body);

template <api::Report Response>
Status ReadReport(std::string_view body, Response& out) {
  KRONIKA_ASSIGN(const auto json, ParseReport(body));
  if (ReadJson(json, out)) return {};
  return Fail(ErrorCode::kCorruption, "does not have the expected members");
}

// kUnsupported: the broker's release lacks the route. kCorruption: the response cannot be trusted.
// Also the errors of AskAdminPort() and of HttpError::ToError().
template <class Request, class Response>
Result<Response> CallAdmin(const AdminAccess& admin,
                           const broker::admin::Route<Request, Response>& route,
                           const std::type_identity_t<Request>& request = {},
                           const CallOptions& options = {}) {
  broker::admin::ParameterWriter parameters(route);
  Request::Parameters(parameters, request);
  // Unlike the Accept header, this passes every proxy.
  if constexpr (api::Report<Response>) parameters.Query({"format", ""}, std::string("json"));
  KRONIKA_ASSIGN(auto answer, SendToRoute(admin, route, parameters, options));
  if constexpr (std::same_as<Response, api::Document>) {
    return api::Document::Of(std::move(answer.body));
  } else if constexpr (api::Report<Response>) {
    Response out;
    if (const Status read = ReadReport(answer.body, out); !read)
      return BadReport(read.error().text, admin.address);
    if constexpr (requires { out.positive(); }) {
      if (out.positive() != (answer.status == 200))
        return BadReport("does not agree with its HTTP status", admin.address);
    }
    return out;
  } else {
    return broker::ReadPayload<Response>(
        AsBytes(answer.body), "malformed response; use the command of the broker's release");
  }
}

}  // namespace kronika::cmd
