// Requester: the client behind a forwarded call, as the controller sees it.
//
// On the worker's loop.
// 1. Rights are checked on the very image that the decision is made from.
// 2. While rights are enforced, no client's call is served without its caller.
// 3. A decision's records begin with the caller's name, from which every broker writes the audit
//    lines (change_trace.h).
#pragma once

#include <optional>
#include <utility>

#include "broker/controller/controller_service.h"
#include "broker/rpc/operation_spec.h"

namespace kronika::broker {

class Requester {
 public:
  // Of a call that names no caller, such as a broker's own.
  Requester() = default;
  explicit Requester(metadata::Caller caller) : caller_(std::move(caller)) {}

  // Wraps `decide` so that it runs for this caller, and fails with kDenied without `rights`.
  ControllerService::Decide Authorize(RequiredRights rights,
                                      ControllerService::Decide decide) const;

 private:
  std::optional<metadata::Caller> caller_;
};

}  // namespace kronika::broker
