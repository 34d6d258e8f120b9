// See router.h.
#include "broker/admin/router.h"

#include <algorithm>
#include <memory>

#include "base/check.h"
#include "broker/admin/parameters.h"
#include "broker/admin/routes.h"
#include "broker/api/json.h"
#include "broker/api/released_text.h"
#include "broker/mirror/report_summary.h"
#include "broker/rpc/payload_fields.h"

namespace kronika::broker::admin {
namespace {

std::size_t ItemsOf(const auto& response) {
  if constexpr (requires { response.items(); }) return response.items();
  return 0;
}

std::size_t ItemsOf(const MirrorReport& report) {
  return CountPartitions(report);
}

// Any thread.
template <class Response>
HttpAnswer Render(const RouteSpec& route, const Response& response, bool wants_json) {
  if constexpr (std::same_as<Response, api::Document>) {
    return {.content_type = route.media_type, .body = response.render()};
  } else if constexpr (!api::Report<Response>) {
    return {.content_type = route.media_type, .body = WritePayload(response)};
  } else {
    int status = 200;
    if constexpr (requires { response.positive(); }) {
      if (!response.positive()) status = route.negative_status;
    }
    if constexpr (api::HasReleasedText<Response>) {
      if (!wants_json) return {.status = status, .body = api::ToText(response)};
    }
    return {.status = status, .content_type = kJsonType, .body = api::ToJson(response) + "\n"};
  }
}

// What `render` owns is freed where it runs.
void RenderAndRespond(Loop& loop, std::size_t items, std::move_only_function<HttpAnswer()> render,
                      const Responder& respond) {
  if (items <= Router::kItemsOnLoopMax) return respond(render());
  const auto rendered = std::make_shared<HttpAnswer>();
  loop.Background(
      [render = std::move(render), rendered]() mutable { *rendered = std::exchange(render, {})(); },
      [respond, rendered] { respond(std::move(*rendered)); });
}

}  // namespace

void Router::Add(const RouteSpec& route, std::any handler) {
  KRONIKA_CHECK(std::ranges::contains(Routes(), &route), "the route is missing from route::kAll");
  handlers_[&route] = std::move(handler);
}

template <class Request, class Response>
HttpAnswer Router::Dispatch(const Route<Request, Response>& route,
                            const HttpRequest& request) const {
  Exchange<Request, Response> exchange{.request = {}, .caller = request.caller};
  ParameterReader parameters(route, request);
  const bool wants_json = (api::Report<Response> && parameters.Take("format") == "json") ||
                          request.Header("Accept") == kAcceptJson;
  Request::Parameters(parameters, exchange.request);
  Status valid = parameters.Finish();
  if constexpr (requires { exchange.request.Check(); }) {
    if (valid) valid = exchange.request.Check();
  }
  if (!valid) return ErrorAnswer(400, valid.error().text);
  auto call = [this, &route, wants_json,
               exchange = std::move(exchange)](Responder respond) mutable {
    exchange.respond = [&loop = loop_, &route, wants_json,
                        respond = std::move(respond)](std::expected<Response, HttpError> outcome) {
      if (!outcome) return respond(ErrorAnswer(outcome.error().status, outcome.error().text));
      const std::size_t items = ItemsOf(*outcome);
      auto render = [&route, wants_json, response = std::move(*outcome)] {
        return Render(route, response, wants_json);
      };
      RenderAndRespond(loop, items, std::move(render), respond);
    };
    Call(route, exchange);
  };
  return {.later = std::move(call)};
}

HttpAnswer Router::Answer(const HttpRequest& request, const Handler& services) const {
  if (stopped_) return ErrorAnswer(503, "stopping");
  const RouteSpec* route = RouteOf(request);
  if (route != nullptr) loop_.NameTurn(route->path);
  const bool has_handler = handlers_.contains(route);
  // The console has its own checks for requests from web pages and from other machines.
  if (route != nullptr && !has_handler && !route->path.starts_with("/v1/"))
    return services(request);
  // Any web site can make a browser on this machine send a POST. Browsers add this header to it.
  if (request.method == "POST" && request.Header("Origin"))
    return ErrorAnswer(403, "a web page may not change the cluster; use `kronika broker`");
  if (route == nullptr) {
    if (request.method != "GET" && request.method != "HEAD")
      return ErrorAnswer(405, "this HTTP method is not supported for this path");
    return ErrorAnswer(404, "try /console/, /livez, /readyz, /v1/status or /metrics");
  }
  if (request.method == "POST" && !request.from_this_machine && !request.authorized) {
    return ErrorAnswer(403,
                       "this request is accepted only from the broker's own machine, unless ACLs "
                       "are enforced or you authenticate as a super user");
  }
  if (!has_handler) return services(request);
  HttpAnswer out;
  route::ForEachTyped([&](const auto& each) {
    if (&each == route) out = Dispatch(each, request);
  });
  return out;
}

}  // namespace kronika::broker::admin
