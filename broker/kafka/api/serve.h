// What the files of broker/kafka/api and broker/kafka/records share.
#pragma once

#include <algorithm>
#include <cstdint>
#include <utility>

#include "base/result.h"
#include "broker/kafka/api/handlers.h"
#include "broker/kafka/quota/mutation_quota.h"
#include "broker/kafka/rights/gate.h"
#include "broker/model/kafka_error.h"
#include "proto/kafka/constants.h"

namespace kronika::broker {

using kafka::kBrokerResource;
using kafka::kClientMetricsResource;
using kafka::kGroupResource;
using kafka::kTopicResource;

template <class Request>
Instant DeadlineOf(const Services& services, const Request& request) {
  return services.loop->Now() + std::chrono::milliseconds(std::max(request.timeout_ms, 0));
}

template <class Request>
MutationQuota MutationQuotaOf(const Services& services, const RequestContext& context,
                              const Request& request) {
  bool changes = true;
  if constexpr (requires { request.validate_only; }) changes = !request.validate_only;
  return {*services.loop, changes ? context.throttle : std::weak_ptr<Throttle>(),
          IsPermissiveMutation(Request::kApiKey, context.version)};
}

// Services or RecordServices.
template <class Request>
using GivenTo = kafka::Handler<Request>::Given;

template <class Request>
using Handle = void (*)(const GivenTo<Request>&, const RequestContext&, Allowed<Request>,
                        Reply<typename Request::Response>);

// Decodes `body`, and gives `handle` what the gate lets through.
template <class Request>
Status ServeDecoded(const GivenTo<Request>& services, const RequestContext& context, Slice body,
                    ReplyPath& path, Handle<Request> handle) {
  KRONIKA_ASSIGN(auto request, Request::Decode(std::move(body), context.version));
  Reply<typename Request::Response> reply(std::move(path));
  auto allowed = Gate::Pass(services, context, std::move(request), reply);
  if (allowed) handle(services, context, std::move(*allowed), std::move(reply));
  return {};
}

}  // namespace kronika::broker

// Defines the Serve() of an API through its handler function.
#define KRONIKA_SERVE_WITH(Api, handle)                                                          \
  ::kronika::Status kronika::kafka::Handler<kronika::kafka::Api##Request>::Serve(                \
      const Given& services, const broker::RequestContext& context, Slice body,                  \
      broker::ReplyPath& path) {                                                                 \
    return broker::ServeDecoded<Api##Request>(services, context, std::move(body), path, handle); \
  }
