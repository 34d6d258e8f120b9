// What a Kafka handler gets beside the request: who asks, in which version, and the one way to
// answer.
//
// On the loop that serves the request. Invariants:
// 1. A Reply is used at most once. One that is dropped unused closes the connection: no request
//    stays unanswered.
// 2. It may be used from inside the handler or any time later, also after the connection is gone.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>

#include "base/bytes.h"
#include "base/locked.h"
#include "base/loop.h"
#include "broker/kafka/clients/client_activity.h"
#include "broker/kafka/quota/throttle.h"
#include "broker/model/error_counts.h"
#include "broker/net/fetch_memory.h"
#include "broker/net/request_sink.h"
#include "broker/partition/waiting/wait_list.h"
#include "proto/kafka/response_errors.h"

namespace kronika::metadata {
struct Caller;
}

namespace kronika::broker {

class ClientTelemetry;
class FetchSession;
class FetchTurns;
class TopicTraffic;

// The main loop and a network loop both count a connection's requests.
using SharedActivity = std::shared_ptr<Locked<ClientActivity>>;

// What each loop that serves a connection keeps of it.
struct ConnectionState {
  // What the client said of itself (ApiVersions ≥ 3).
  std::string software_name;
  std::string software_version;
  // The requests that wait for something. Woken with OnChanged when the connection is gone: they
  // give up then; with OnAppended when memory for requests is short: they wait no longer.
  WaitList waiting;
  std::shared_ptr<FetchSession> fetch_session;     // null: none was opened
  std::shared_ptr<FetchTurns> fetch_turns;         // null: it has not fetched yet
  std::shared_ptr<net::FetchReader> fetch_reader;  // the same
  std::shared_ptr<const metadata::Caller> caller;  // null: not known yet
  bool principal_told = false;                     // to the connection
  std::shared_ptr<Throttle> throttle;              // null: the cluster has had no quota yet
  SharedActivity activity;                         // null: no client has logged in on it
};
using ConnectionStates = std::map<std::uint64_t, ConnectionState>;  // by connection id

struct RequestContext {
  std::string client_host;
  std::string listener;   // the name of the listener that the client connected to
  std::string client_id;  // empty: none given
  std::int16_t version = 0;
  std::int32_t correlation_id = 0;
  std::size_t request_bytes = 0;
  std::uint64_t connection_id = 0;
  ConnectionState* connection = nullptr;  // good until `waiting` is woken with OnChanged
  TopicTraffic* traffic = nullptr;        // good as long as the Services
  ClientTelemetry* telemetry = nullptr;   // the same
  const ConnectionStates* all_connections = nullptr;         // the same
  std::shared_ptr<const metadata::Caller> caller = nullptr;  // never null for a handler
  bool encrypted = false;                                    // the connection has TLS
  std::weak_ptr<Throttle> throttle = {};
  std::shared_ptr<net::FetchLease> lease = {};  // of Fetch and ShareFetch
};

// Where the answer to one request goes, with what its encoding needs.
struct ReplyPath {
  net::Completion done;
  std::int16_t version = 0;
  std::int32_t correlation_id = 0;
  std::shared_ptr<ErrorCounts> errors = nullptr;  // shared: a reply may outlive the dispatcher
  std::weak_ptr<Throttle> throttle = {};
  std::shared_ptr<net::FetchLease> lease = {};  // of Fetch and ShareFetch
  SharedActivity activity = {};
};

// The response header: the correlation id, and an empty tag section in version 1.
class ResponseHeader {
 public:
  ResponseHeader(std::int16_t header_version, std::int32_t correlation_id)
      : size_(header_version >= 1 ? 5 : 4) {
    StoreBe(bytes_, correlation_id);
  }
  Bytes bytes() const { return {bytes_, size_}; }

 private:
  std::byte bytes_[5] = {};
  std::size_t size_;
};

// An answer is made whole before it leaves: what is larger closes the connection. Fetches are far
// below it (`fetch.max.bytes`), as are all topics of a cluster of a million partitions.
inline constexpr std::size_t kAnswerBytesMax = 128 * 1024 * 1024;

template <class Response>
class Reply {
 public:
  explicit Reply(ReplyPath path) : path_(std::move(path)) {}

  std::int16_t version() const { return path_.version; }

  // For the gate: `change(Response&)` runs before the answer leaves, and before earlier changes.
  template <class Change>
  void Amend(Change change) {
    amended_ = [outer = std::move(amended_),
                change = std::move(change)](Response response) mutable {
      change(response);
      if (outer) return outer(std::move(response));
      return response;
    };
  }

  void operator()(const Response& response) {
    const std::int32_t throttle_ms = ThrottleTimeMs();
    if (amended_ || throttle_ms > 0) return Send(Completed(response, throttle_ms), path_.version);
    Send(response, path_.version);
  }
  // In a version other than the request's; for ApiVersions alone.
  void Send(const Response& response, std::int16_t version) {
    Deliver(Encode(response, version, path_.correlation_id));
  }
  // For a large response that owns all its texts: another thread encodes and frees it.
  void SendInBackground(Loop& loop, Response response) && {
    response = Completed(std::move(response), ThrottleTimeMs());
    const auto encoded = std::make_shared<Encoded>();
    Thunk work = [encoded, response = std::move(response), version = path_.version,
                  id = path_.correlation_id]() mutable {
      *encoded = Encode(std::exchange(response, {}), version, id);
    };
    loop.Background(std::move(work), [encoded, self = std::move(*this)]() mutable {
      self.Deliver(std::move(*encoded));
    });
  }
  // Produce with acks=0. It has failed if the gate refused a part of it.
  void Nothing() {
    if (amended_) return Close("a produce request with acks=0 was not authorized", Response());
    std::exchange(path_.done, {})(net::Outcome::NoReply());
  }
  void Close(std::string reason) {
    std::exchange(path_.done, {})(net::Outcome::Close(std::move(reason)));
  }
  // Produce with acks=0 that failed: `unsent` says how.
  void Close(std::string reason, const Response& unsent) {
    CountErrors(kafka::ErrorsOf(amended_ ? amended_(unsent) : unsent, path_.version));
    Close(std::move(reason));
  }

 private:
  using Errors = decltype(kafka::ErrorsOf(std::declval<const Response&>(), 0));
  struct Encoded {
    bool too_large = false;
    Slices bytes = {};
    Errors errors = {};
  };

  std::int32_t ThrottleTimeMs() const {
    const auto throttle = path_.throttle.lock();
    return throttle ? throttle->ThrottleTimeMs() : 0;
  }
  Response Completed(Response response, [[maybe_unused]] std::int32_t throttle_ms) {
    if constexpr (requires { response.throttle_time_ms; }) response.throttle_time_ms = throttle_ms;
    if (amended_) return amended_(std::move(response));
    return response;
  }
  // Any thread.
  static Encoded Encode(const Response& response, std::int16_t version, std::int32_t id) {
    if (response.EncodedSize(version) > kAnswerBytesMax) return {.too_large = true};
    const ResponseHeader header(Response::HeaderVersion(version), id);
    return {.bytes = response.Encode(version, header.bytes()),
            .errors = kafka::ErrorsOf(response, version)};
  }
  void Deliver(Encoded encoded) {
    if (encoded.too_large)
      return Close("the response would exceed 128 MiB; request less data at a time");
    CountErrors(encoded.errors);
    if (path_.activity)
      path_.activity->With([&](ClientActivity& it) { it.CountResponse(encoded.bytes); });
    net::Outcome outcome = net::Outcome::Reply(std::move(encoded.bytes));
    outcome.lease = std::move(path_.lease);
    std::exchange(path_.done, {})(std::move(outcome));
  }
  void CountErrors(const Errors& errors) {
    for (const kafka::KafkaError error : errors) ++(*path_.errors)[{Response::kApiKey, error}];
    if (path_.activity && !errors.empty())
      path_.activity->With(
          [&](ClientActivity& it) { it.CountError(Response::kApiKey, errors.front()); });
  }

  ReplyPath path_;
  std::move_only_function<Response(Response)> amended_;
};

}  // namespace kronika::broker
