// SaslLogins: the logins of the Kafka listeners, carried by the admin port. The commands use them
// for SCRAM without TLS, which does not send the password, and for tokens and Kerberos.
//
//   POST /v1/login/MECHANISM   a SASL message ──▶   ◀── the session's id, "\n", the reply
//   the same with "Authorization: Session ID", until the mechanism has ended
//   any one request with "Authorization: Session ID"
//
// On the broker's loop. Invariants:
// 1. A session admits one request, from the address that began it. It is not tied to a connection,
//    because a proxy sends the requests of many callers over one.
// 2. Sessions are bounded in time, in all and for each address.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "broker/admin/http_message.h"
#include "broker/kafka/login/exchange.h"

namespace kronika::broker::admin {

inline constexpr std::string_view kTooManyLogins =
    "too many authentication requests are pending; retry later";

class SaslLogins {
 public:
  struct Environment {
    std::function<const Realm*()> realm;  // null while the broker starts
    std::string kerberos_host;            // as clients name this broker
    Duration failure_delay = {};
  };
  struct Accepted {
    std::string mechanism;
    Credential credential;
  };

  // It must last as long as the loop turns.
  explicit SaslLogins(Environment environment) : environment_(std::move(environment)) {}

  // `id` is empty in the first step. An empty first message of GSSAPI asks for `kerberos_host`,
  // which a command on this machine needs for its ticket. Only such a caller gets it.
  HttpAnswer TakeMessage(const HttpRequest& request, std::string_view id);
  // Ends the session. None: it is unknown, unfinished or expired, or its credential was revoked.
  std::optional<Accepted> Redeem(const HttpRequest& request, std::string_view id);

 private:
  struct Session {
    std::string address;
    std::string mechanism;
    Instant expires;
    std::unique_ptr<broker::Exchange> exchange;
    std::optional<Credential> accepted = {};
  };
  using SessionPtr = std::shared_ptr<Session>;

  // Null if there is none that this caller may use.
  SessionPtr Extract(const Realm& realm, const HttpRequest& request, std::string_view id);
  // False: too many sessions are open.
  bool MakeRoom(const Realm& realm, std::string_view address);
  void OnStep(const SessionPtr& session, ExchangeStep step, const Responder& respond);

  const Environment environment_;
  std::map<std::string, SessionPtr, std::less<>> sessions_;  // between their steps
};

}  // namespace kronika::broker::admin
