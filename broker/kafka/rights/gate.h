// The gate: the only way from a decoded request to its handler.
//
//   request ──> Admit, generated from the schema's `needs` lines ──> Allowed<Request> ──> handler
//                 └── denied parts ──────> put back into the answer, as errors <── Reply <──┘
//
// The request's loop. Invariants:
// 1. Only the gate makes an Allowed<Request>, and the handler gets it in the same turn.
// 2. A handler sees nothing that was denied. Fetch and the requests of a share session are the
//    exceptions, since they read what a session remembers, and long after: they ask for each topic.
// 3. An API whose schema does not name its rights has no Admit, and does not compile.
#pragma once

#include <optional>
#include <utility>

#include "broker/kafka/rights/admit.h"

namespace kronika::broker {

// What the caller may have of a request.
template <class Request>
class Allowed {
 public:
  Request& operator*() { return request_; }
  const Request& operator*() const { return request_; }
  Request* operator->() { return &request_; }
  const Request* operator->() const { return &request_; }

 private:
  friend class Gate;
  explicit Allowed(Request request) : request_(std::move(request)) {}

  Request request_;
};

class Gate {
 public:
  // Nothing: the gate has answered through `reply`.
  template <class Request>
  static std::optional<Allowed<Request>> Pass(const RecordServices& services,
                                              const RequestContext& context, Request request,
                                              Reply<typename Request::Response>& reply) {
    if (!rights::Admit(services, context, request, reply)) return std::nullopt;
    return Allowed<Request>(std::move(request));
  }
};

}  // namespace kronika::broker
