// The client's side of a login: SCRAM (RFC 5802), PLAIN (RFC 4616), OAUTHBEARER (RFC 7628) and
// GSSAPI (RFC 4752).
//
// Blocking, on the connection's thread. No error holds a password or a token.
#pragma once

#include <functional>

#include "client/net/connection.h"
#include "proto/kafka/sasl_authenticate.h"

namespace kronika::client {

// No answer may be due on `connection`. Gives how long the session lasts; 0: for ever. kDenied: the
// broker refuses the login, or cannot prove that it knows the user.
Result<Milliseconds> LogIn(Connection& connection, const Login& login, Moment deadline);

// Sends one SASL message, and returns the broker's verdict and reply.
using SaslChannel = std::function<Result<kafka::SaslAuthenticateResponse>(std::string_view)>;
// The same login over another channel. `host` is in the name of the broker's Kerberos principal.
Status LogIn(const SaslChannel& channel, const std::string& host, const Login& login,
             Moment deadline);

// The mechanisms of a listener that demands a login, as "A, B"; empty for other listeners. The
// connection is of no use afterwards.
std::string OfferedMechanisms(Connection& connection, Moment deadline);

// The token in a file. kDenied.
Result<Secret> ReadToken(const std::string& path);

}  // namespace kronika::client
