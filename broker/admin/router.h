// Router: connects the routes of routes.h with their handlers. A handler takes a request struct
// and responds with a report, now or later; it knows nothing of HTTP but the statuses of errors.
// The router parses the request, and renders the report in the format that was asked for.
//
// On the broker's loop. Invariants:
// 1. A handler responds at most once, and not at all if the broker stops meanwhile.
// 2. A large response is rendered in the background. A small one is rendered on the loop, so that
//    a probe does not wait behind compaction.
// 3. After Stop() no handler is called.
#pragma once

#include <any>
#include <expected>
#include <functional>
#include <map>
#include <type_traits>
#include <utility>

#include "base/loop.h"
#include "broker/admin/route.h"

namespace kronika::broker::admin {

// One call of a route. A handler that responds later keeps a copy.
template <class Request, class Response>
struct Exchange {
  Request request;
  metadata::Caller caller;
  std::function<void(std::expected<Response, HttpError>)> respond;

  void Refuse(HttpError error) const { respond(std::unexpected(std::move(error))); }
};
template <const auto& kRoute, class Type = std::remove_cvref_t<decltype(kRoute)>>
using ExchangeOf = Exchange<typename Type::Request, typename Type::Response>;

class Router {
 public:
  // A response with more items() than this is large.
  static constexpr std::size_t kItemsOnLoopMax = 500;

  explicit Router(Loop& loop) : loop_(loop) {}

  template <class Request, class Response>
  void Serve(
      const Route<Request, Response>& route,
      std::type_identity_t<std::function<void(const Exchange<Request, Response>&)>> handler) {
    Add(route, std::move(handler));
  }

  // For the services of this process. It checks no rights.
  template <class Request, class Response>
  void Call(const Route<Request, Response>& route,
            const std::type_identity_t<Exchange<Request, Response>>& exchange) const {
    using Function = std::function<void(const Exchange<Request, Response>&)>;
    if (stopped_) return exchange.Refuse({503, "stopping"});
    const auto found = handlers_.find(&route);
    if (found == handlers_.end()) return exchange.Refuse({404, "this route has no handler"});
    std::any_cast<const Function&>(found->second)(exchange);
  }

  // For a request that the guard has admitted. `services` gets the routes that have no handler.
  HttpAnswer Answer(const HttpRequest& request, const Handler& services) const;
  void Stop() { stopped_ = true; }

 private:
  void Add(const RouteSpec& route, std::any handler);
  template <class Request, class Response>
  HttpAnswer Dispatch(const Route<Request, Response>& route, const HttpRequest& request) const;

  Loop& loop_;
  std::map<const RouteSpec*, std::any> handlers_;  // never iterated
  bool stopped_ = false;
};

}  // namespace kronika::broker::admin
