// Connection: requests and answers over one socket, with the versions that both sides speak.
//
// One thread at a time. Answers come in the order of the requests (Kafka's rule), so the
// correlation id is checked, not searched for. After an error the connection is broken and only to
// be dropped. Source: Kafka protocol guide, "Protocol primitive types", "Common request and
// response structure".
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>

#include "base/net/host_port.h"
#include "client/net/security.h"
#include "client/net/socket.h"
#include "proto/kafka/api_versions.h"
#include "proto/kafka/frame.h"

namespace kronika::client {

inline constexpr std::string_view kClientId = "kronika-cli";
// A larger answer is not believed.
inline constexpr std::int32_t kResponseBytesMax = 256 << 20;

// Carries a request to a broker in place of a socket, and waits for the answer. Both frames lack
// their size field.
using Relay = std::function<Result<Slice>(const HostPort& broker, Slices request, Moment deadline)>;

class Connection {
 public:
  // Connects, asks which versions the broker speaks, and logs in. kDenied: `security` does not fit
  // the listener, or is refused. A missing login shows only in the first answer.
  static Result<Connection> Open(const HostPort& address, Moment deadline,
                                 const Security& security = {});
  // Without socket, TLS or login, and so without a descriptor.
  static Result<Connection> Through(Relay relay, const HostPort& address, Moment deadline);

  const HostPort& address() const { return address_; }
  int descriptor() const { return socket_.descriptor(); }
  std::size_t outstanding() const { return outstanding_.size(); }
  // An answer has begun that the descriptor does not show.
  bool has_input() const { return socket_.has_input(); }
  // The session ends soon. Send() renews it if no answer is due, so a caller that keeps several
  // requests on their way lets them drain.
  bool login_is_due() const { return login_again_at_ && Now() >= *login_again_at_; }
  // No answer is due, and the broker has closed the connection or it was unused for `idle_max`.
  bool IsStale(Milliseconds idle_max) const;
  // The broker has closed it after a Produce with acks 0, which is how it reports an error of one.
  bool IsClosedAfterUnansweredRequest() const;

  // The highest version of `api` in `wanted` that both sides speak. kUnsupported names both ranges.
  Result<std::int16_t> VersionOf(kafka::ApiKey api, kafka::VersionRange wanted) const;

  // Sends without waiting for the answer. `expects_answer` is false for Produce with acks 0.
  template <class Request>
  Status Send(const Request& request, std::int16_t version, Moment deadline,
              bool expects_answer = true) {
    const kafka::RequestEnvelope envelope{
        .version = version, .correlation_id = ++correlation_, .client_id = kClientId};
    return SendFrame(kafka::EncodeRequest(request, envelope),
                     {.api = Request::kApiKey, .version = version, .correlation_id = correlation_},
                     deadline, expects_answer);
  }
  // The answer to the oldest request that has none.
  template <class Response>
  Result<Response> Receive(Moment deadline) {
    const std::int16_t version = outstanding_.empty() ? 0 : outstanding_.front().version;
    KRONIKA_ASSIGN(auto body, ReceiveBody(deadline));
    return Response::Decode(std::move(body), version);
  }
  template <class Request>
  Result<typename Request::Response> Call(const Request& request, Moment deadline,
                                          kafka::VersionRange wanted = {0, 127}) {
    KRONIKA_ASSIGN(auto version, VersionOf(Request::kApiKey, wanted));
    KRONIKA_TRY(Send(request, version, deadline));
    return Receive<typename Request::Response>(deadline);
  }

 private:
  struct Sent {
    kafka::ApiKey api{};
    std::int16_t version = 0;
    std::int32_t correlation_id = 0;
    Slice relayed_answer = {};
  };
  Connection(HostPort address, Socket socket, Security security)
      : address_(std::move(address)), socket_(std::move(socket)), security_(std::move(security)) {}
  Status Greet(Moment deadline);
  Status BeginSession(Moment deadline);
  Status RenewSession(Moment deadline);
  std::optional<Error> FindWrongEncryption(Moment deadline) const;
  std::optional<Error> FindMissingLogin(Moment deadline) const;
  Error WhyBroken(Error error, kafka::ApiKey api, Moment deadline) const;
  Status AgreeOnVersions(Moment deadline);
  Status SendFrame(Slices frame, Sent sent, Moment deadline, bool expects_answer);
  Result<Slice> ReadFrame(kafka::ApiKey api, Moment deadline);
  Result<Slice> ReceiveBody(Moment deadline);
  Error At(Error error) const;

  HostPort address_;
  Socket socket_;
  Relay relay_;
  Security security_;
  std::optional<Moment> login_again_at_;
  bool admitted_ = false;         // a request other than ApiVersions was answered
  bool last_unanswered_ = false;  // the last request expects no answer
  Moment last_used_ = Now();
  std::int32_t correlation_ = 0;
  std::deque<Sent> outstanding_;
  std::map<std::int16_t, kafka::VersionRange> versions_;
};

}  // namespace kronika::client
