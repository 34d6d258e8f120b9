// What the declaration of a controller operation consists of. Plain values; any thread.
//
// An operation is a struct without state (operations.h) that has:
//
//   kSpec                  its OperationSpec
//   Request, Response      protobuf messages, or Nothing; released operations have plain structs
//   Decide(view, request)  a pure function that returns Result<Plan<Response>>, or only
//                          Result<Records> if the response is Nothing
//
// It may also have these:
//
//   Prepare(local, request)              completes the request on the broker that forwards it
//   DrawIds(rng, request)                completes it on the controller, each time that it arrives
//   IsVisible(local, request, response)  what the forwarding broker waits for beside the index
#pragma once

#include <cstddef>
#include <limits>
#include <optional>

#include "base/loop.h"
#include "broker/rpc/calls.h"
#include "metadata/image/image.h"
#include "raft/leader_states.h"

namespace kronika::broker {

// What the controller requires of the caller, on the image that the decision is made from.
struct RequiredRights {
  enum class Check : std::uint8_t { kOnCluster, kByDecision, kNone };
  Check check = Check::kOnCluster;
  metadata::Operation operation = metadata::Operation::kAlter;  // with kOnCluster
};
constexpr RequiredRights OnCluster(metadata::Operation operation) {
  return {.operation = operation};
}
// Decide() checks the view's caller itself, resource by resource.
inline constexpr RequiredRights kCheckedByDecision{.check = RequiredRights::Check::kByDecision};
// Brokers ask on their own behalf: there is no caller, and no audit line.
inline constexpr RequiredRights kBrokersOnly{.check = RequiredRights::Check::kNone};

struct OperationSpec {
  CallKind kind{};
  RequiredRights rights = {};
  // Whether it is sent again when its outcome is unknown. A second execution must change nothing,
  // or only leave a gap in numbers that nobody misses.
  bool repeatable = false;
  // Whether the answer begins with an index of the metadata log, and the call completes only when
  // the forwarding broker has applied that.
  bool waits_until_applied = true;
  // Whether another broker may send it only inside CallKind::kForCaller.
  bool needs_caller = false;
  // A longer request is refused before it is sent.
  std::size_t request_bytes_max = std::numeric_limits<std::size_t>::max();
};

template <class Op>
concept HasDecide = requires { &Op::Decide; };
template <class Op>
concept HasPrepare = requires { &Op::Prepare; };
template <class Op>
concept HasDrawIds = requires { &Op::DrawIds; };
template <class Op>
concept HasIsVisible = requires { &Op::IsVisible; };

// The records are proposed, and the response is sent when they are applied.
template <class Response>
struct Plan {
  metadata::Records records;
  Response response;
};

// What the forwarding broker knows of the cluster.
struct LocalView {
  metadata::ImagePtr image;
  const raft::LeaderStates& leaders;
};

// An encoded request on its way to the controller.
struct ControllerCall {
  OperationSpec spec;
  Slice payload;
  Instant deadline;
  std::optional<metadata::Caller> caller = {};  // none: the broker asks on its own behalf
};

}  // namespace kronika::broker
