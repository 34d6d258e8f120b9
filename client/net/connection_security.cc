// The part of Connection that encrypts and logs in; see connection.h.
//
// A broker closes a connection that speaks the wrong protocol, just as a broker that stops does.
// A second connection, with no secret and none of the caller's requests, tells which it was.
#include <algorithm>

#include "client/net/connection.h"
#include "client/net/sasl.h"
#include "client/net/tls_client.h"

namespace kronika::client {
namespace {

constexpr Milliseconds kProbeMax{2'000};

}  // namespace

Result<Connection> Connection::Open(const HostPort& address, Moment deadline,
                                    const Security& security) {
  KRONIKA_ASSIGN(auto socket, Socket::Connect(address, deadline));
  Connection made(address, std::move(socket), security);
  if (const Status greeted = made.Greet(deadline); !greeted) {
    Error error = greeted.error();
    if (error.code == ErrorCode::kIo)
      error.text += "; check that this is a Kafka listener, not the admin port or the peer port";
    const bool unclear = error.code == ErrorCode::kIo || error.code == ErrorCode::kCorruption;
    return std::unexpected(
        made.At(unclear ? made.FindWrongEncryption(deadline).value_or(error) : error));
  }
  if (security.login) KRONIKA_TRY(made.BeginSession(deadline));
  return made;
}

Status Connection::Greet(Moment deadline) {
  if (security_.tls) KRONIKA_TRY(socket_.StartTls(*security_.tls, address_.host, deadline));
  return AgreeOnVersions(deadline);
}

Status Connection::BeginSession(Moment deadline) {
  login_again_at_.reset();
  const Moment began = Now();
  const auto lifetime = LogIn(*this, *security_.login, deadline);
  if (!lifetime) return std::unexpected(At(lifetime.error()));
  if (*lifetime > Milliseconds(0)) login_again_at_ = began + *lifetime * 3 / 4;
  return {};
}

// KIP-368. Brokers may have closed a session that lay idle beyond its end, and they renew
// none twice within a second; a new connection then decides.
Status Connection::RenewSession(Moment deadline) {
  Status renewed = BeginSession(deadline);
  if (renewed || renewed.error().code == ErrorCode::kTimedOut) return renewed;
  KRONIKA_ASSIGN(auto fresh, Open(address_, deadline, security_));
  *this = std::move(fresh);
  return {};
}

std::optional<Error> Connection::FindWrongEncryption(Moment deadline) const {
  deadline = std::min(deadline, Now() + kProbeMax);
  auto socket = Socket::Connect(address_, deadline);
  if (!socket) return std::nullopt;
  if (security_.tls) {
    if (!Connection(address_, std::move(*socket), {}).Greet(deadline)) return std::nullopt;
    return Error{ErrorCode::kDenied,
                 "this listener does not use TLS; connect to the port of an SSL or SASL_SSL "
                 "listener, or change security.protocol"};
  }
  // Any certificate answers the question, so the system's authorities need not be loaded.
  const auto tls = TlsClient::Make({.trust_system = false});
  if (!tls) return std::nullopt;
  const Status started = socket->StartTls(**tls, address_.host, deadline);
  if (!started && started.error().code != ErrorCode::kDenied) return std::nullopt;
  return Error{ErrorCode::kDenied,
               "this listener requires TLS; pass a --command-config file with "
               "security.protocol=SSL or SASL_SSL"};
}

std::optional<Error> Connection::FindMissingLogin(Moment deadline) const {
  deadline = std::min(deadline, Now() + kProbeMax);
  auto probe = Open(address_, deadline, security_);
  if (!probe) return std::nullopt;
  const std::string offered = OfferedMechanisms(*probe, deadline);
  if (offered.empty()) return std::nullopt;
  const std::string protocol = security_.tls ? "SASL_SSL" : "SASL_PLAINTEXT";
  return Error{ErrorCode::kDenied,
               "this listener requires authentication; pass a --command-config file with "
               "security.protocol=" +
                   protocol + ", sasl.mechanism (" + offered + ") and sasl.jaas.config"};
}

Error Connection::WhyBroken(Error error, kafka::ApiKey api, Moment deadline) const {
  const bool needs_login =
      api != kafka::ApiKey::kApiVersions && api != kafka::ApiKey::kSaslHandshake;
  if (error.code == ErrorCode::kIo && needs_login && !admitted_ && !security_.login)
    return At(FindMissingLogin(deadline).value_or(error));
  if (error.code == ErrorCode::kIo && !admitted_ && (security_.tls || security_.login))
    error.text +=
        "; see the broker's log: a broker that is disconnected from the cluster rejects "
        "authentication";
  return At(std::move(error));
}

}  // namespace kronika::client
