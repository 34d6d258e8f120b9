// PeerCall is the declaration of one call between brokers: its kind, request and response.
// Encoding, decoding and the rejection of malformed payloads follow from it. peer_calls.h has the
// list.
//
// On the broker's loop. `calls` is a raft::Calls, or has the same Start() and SetHandler().
#pragma once

#include <concepts>
#include <utility>

#include "broker/rpc/calls.h"
#include "raft/calls.h"

namespace kronika::broker {

// A Slice is a payload that is encoded already, and passes unchanged.
template <class T>
Slice ToPayload(const T& value) {
  if constexpr (std::same_as<T, Slice>) {
    return value;
  } else if constexpr (std::same_as<T, Nothing>) {
    return {};
  } else {
    return Slice::CopyOf(EncodePayload(value));
  }
}

template <class T>
Result<T> FromPayload(const Result<Slice>& payload) {
  if constexpr (std::same_as<T, Slice>) {
    return payload;
  } else {
    if (!payload) return std::unexpected(payload.error());
    return DecodePayload<T>(payload->bytes());
  }
}

template <std::uint32_t kNumber, class RequestType, class ResponseType>
struct PeerCall {
  static constexpr CallKind kKind{kNumber};
  using Request = RequestType;
  using Response = ResponseType;

  // `done` gets a Result<Response>. Its error is the handler's, one of raft::Calls, kCorruption for
  // a malformed payload, or kUnsupported if that broker's release lacks the call.
  static void Send(auto& calls, BrokerId to, const Request& request, Duration timeout, auto done) {
    calls.Start(to, kNumber, ToPayload(request), timeout,
                [done = std::move(done)](const Result<Slice>& response) mutable {
                  done(FromPayload<Response>(response));
                });
  }

  // `handler` gets the sender's BrokerId, the Request and a Callback<Response>.
  static void Serve(auto& calls, auto handler) {
    calls.SetHandler(kNumber, [handler = std::move(handler)](BrokerId from, const raft::Call& call,
                                                             Callback<Slice> respond) mutable {
      auto request = FromPayload<Request>(call.payload);
      if (!request) return respond(std::unexpected(std::move(request).error()));
      Callback<Response> done = [respond = std::move(respond)](Result<Response> response) mutable {
        if (!response) return respond(std::unexpected(std::move(response).error()));
        respond(ToPayload(*response));
      };
      handler(from, std::move(*request), std::move(done));
    });
  }
};

}  // namespace kronika::broker
