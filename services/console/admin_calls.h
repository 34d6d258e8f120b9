// AdminCalls: lets a view call the routes of this broker's admin port (broker/admin/routes.h) in
// its visitor's name.
//
// A thread of the console; blocking. It may outlive the broker.
#pragma once

#include <utility>

#include "broker/admin/router.h"
#include "broker/admin/routes.h"
#include "services/host/loop_bridge.h"

namespace kronika::web {

struct AdminCalls {
  host::LoopBridge bridge;
  const broker::admin::Router* router = nullptr;  // used only on the loop
  metadata::Caller caller = {};
  bool may_describe = false;  // the cluster
  client::Moment deadline = {};

  // Only for a route that needs no more than DESCRIBE. kDenied, and HttpError::ToError().
  template <const auto& kRoute, class Route = std::remove_cvref_t<decltype(kRoute)>>
  Result<typename Route::Response> Call(typename Route::Request request = {}) const {
    using Response = typename Route::Response;
    static_assert(kRoute.need <= broker::admin::Need::kDescribe);
    if (!may_describe)
      return Fail(ErrorCode::kDenied, "you lack the DESCRIBE permission", "the cluster");
    auto begin = [router = router, caller = caller,
                  request = std::move(request)](Callback<Response> done) {
      auto respond = [done = std::make_shared<Callback<Response>>(std::move(done))](
                         std::expected<Response, broker::admin::HttpError> outcome) {
        if (outcome) return (*done)(std::move(*outcome));
        (*done)(std::unexpected(outcome.error().ToError()));
      };
      router->Call(kRoute, {request, caller, std::move(respond)});
    };
    return bridge.Call<Response>(std::move(begin), deadline);
  }
};

}  // namespace kronika::web
