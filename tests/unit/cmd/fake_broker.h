// FakeBroker: a cluster of one broker, with id 1, that coordinates everything. A test gives it the
// answers to the requests that it cares about.
#pragma once

#include <gtest/gtest.h>

#include <functional>
#include <map>

#include "client/net/cluster.h"
#include "proto/kafka/find_coordinator.h"
#include "proto/kafka/metadata.h"

namespace kronika::client {

class FakeBroker {
 public:
  explicit FakeBroker(std::uint16_t port = 1) : address_{.host = "127.0.0.1", .port = port} {
    Serve<kafka::ApiVersionsRequest>([this](const auto&, auto& answer) {
      for (const auto& [key, handler] : handlers_) {
        auto& api = answer.api_keys.emplace_back();
        api.api_key = static_cast<std::int16_t>(key);
        api.max_version = kafka::GetApi(key).serve.last;
      }
    });
    Serve<kafka::MetadataRequest>([this](const auto&, auto& answer) {
      auto& broker = answer.brokers.emplace_back();
      broker.node_id = 1;
      broker.host = address_.host;
      broker.port = address_.port;
    });
    Serve<kafka::FindCoordinatorRequest>(
        [](const auto&, auto& answer) { answer.coordinators.emplace_back().node_id = 1; });
  }
  FakeBroker(const FakeBroker&) = delete;
  FakeBroker& operator=(const FakeBroker&) = delete;

  // `fill(request, answer)`.
  template <class Request, class Fill>
  void Serve(Fill fill) {
    handlers_[Request::kApiKey] = [fill](const kafka::RequestFrame& frame) {
      const std::int16_t version = frame.header.request_api_version;
      const Request request = Request::Decode(frame.body, version).value();
      typename Request::Response answer;
      fill(request, answer);
      return Flatten(kafka::EncodeResponse(answer, frame.header.correlation_id, version));
    };
  }

  // Frames lack their size field.
  Slice Answer(Slice request) const {
    const auto frame = kafka::SplitRequest(std::move(request)).value();
    return handlers_.at(kafka::ApiKey{frame.header.request_api_key})(frame);
  }

  const HostPort& address() const { return address_; }
  // Of a client that reaches it without a socket.
  ClientOptions Options() const {
    return {.brokers = {address_}, .relay = [this](const HostPort&, const Slices& request, Moment) {
              return Result<Slice>(Answer(Flatten(request)));
            }};
  }

 private:
  const HostPort address_;
  std::map<kafka::ApiKey, std::function<Slice(const kafka::RequestFrame&)>> handlers_;
};

}  // namespace kronika::client
